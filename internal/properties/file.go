package properties

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"namesrv/internal/files"
	"namesrv/internal/input"
)

// File is a property file that a person has written. Unlike in Java, a byte order mark, UTF-16 and spaces around keys
// and values do no harm.
type File struct {
	Lines []Line
	text  []string // all lines as they were read, also comments
}

// Line is a key with its value. The format takes the first word of any text for a key.
type Line struct {
	Number     int
	Key, Value string

	Assigns bool // "=" or ":" follows the key
	Padded  bool // spaces follow the value, which Java would keep
	Latin1  bool // the line is not UTF-8, and was read as ISO-8859-1, as Java does

	// Swallowed is the key of an assignment that has become part of the value, because the line before it ends with a
	// backslash, as Windows paths do. It is "" if there is none.
	Swallowed string

	last int // number of the last line, if the line is continued
}

// ReadFile reads a property file. The error names the file.
func ReadFile(path string) (*File, error) {
	raw, err := files.Read(path, MaxSize)
	if err != nil {
		return nil, err
	}
	f, err := ParseFile(raw)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return f, nil
}

// ParseFile is like ReadFile, for the content of a file.
func ParseFile(raw []byte) (*File, error) {
	text, err := input.Decode(raw)
	if err != nil {
		return nil, err
	}
	f := &File{text: strings.Split(text, "\n")}
	trimmed := trimLines(f.text)
	for l := range logicalLines(trimmed) {
		line, err := l.parse()
		if err != nil {
			return nil, err
		}
		last := f.text[min(line.last, len(f.text))-1]
		line.Key, line.Value = input.Trim(line.Key), input.Trim(line.Value)
		line.Padded, line.Latin1 = strings.TrimRightFunc(last, input.IsSpace) != last, !utf8.ValidString(l.text)
		for _, next := range trimmed[line.Number:min(line.last, len(trimmed))] {
			line.Swallowed = cmp.Or(line.Swallowed, assignedKey(next))
		}
		f.Lines = append(f.Lines, line)
	}
	return f, nil
}

// trimLines removes the spaces around lines, and comments in the style of other formats. Spaces after a backslash stay if
// an assignment follows: they keep the line from being continued, as in Java.
func trimLines(lines []string) []string {
	trimmed, isContinued := make([]string, len(lines)), false
	for i, line := range lines {
		text := input.Trim(line)
		if !isContinued && (strings.HasPrefix(text, "//") || strings.IndexAny(text, ";#!") == 0) {
			text = ""
		}
		if strings.HasSuffix(text, `\`) && !strings.HasSuffix(line, `\`) && i+1 < len(lines) && assignedKey(lines[i+1]) != "" {
			text += " "
		}
		trimmed[i], isContinued = text, (len(text)-len(strings.TrimRight(text, `\`)))%2 == 1
	}
	return trimmed
}

var assignment = regexp.MustCompile(`^\s*([\w.]+)\s*=`)

// assignedKey returns the key of a line that looks like KEY=VALUE, or "".
func assignedKey(line string) string {
	if found := assignment.FindStringSubmatch(line); found != nil {
		return found[1]
	}
	return ""
}

// With returns the content of the file with some new values, which come last. Comments and all other lines stay.
func (f *File) With(changes map[string]string) []byte {
	replaced := make(map[int]bool)
	for _, l := range f.Lines {
		if _, changes := changes[l.Key]; changes {
			for number := l.Number; number <= l.last; number++ {
				replaced[number] = true
			}
		}
	}
	var kept strings.Builder
	for i, line := range f.text {
		if !replaced[i+1] {
			kept.WriteString(line + "\n")
		}
	}
	text := strings.TrimRight(kept.String(), "\n")
	if strings.HasSuffix(input.Trim(text), `\`) {
		text += "\n" // an empty line ends a continued one
	}
	if text != "" {
		text += "\n"
	}
	return append([]byte(text), Format(changes)...)
}
