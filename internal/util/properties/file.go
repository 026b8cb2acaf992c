package properties

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"namesrv/internal/util/files"
	"namesrv/internal/util/input"
)

// File is a property file that a person has written. Escapes and continued lines follow Java's rules. Unlike in Java, a
// byte order mark, UTF-16, spaces around keys and values, and comments in the style of other formats do no harm.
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

	// EndsInEscapedSpace means that a space follows the final backslash, so the line is not continued.
	EndsInEscapedSpace bool

	// Swallowed lists the keys of the lines that have become part of the value, because the line before them ends
	// with a backslash, as Windows paths do.
	Swallowed []string

	last int // number of the last line, if the line is continued
}

// fileComments also has marks that Java takes for an unknown key. A backslash in such a line must not hide the next one.
var fileComments = append([]string{";", "//"}, javaComments...)

// SyntaxError is the error of [ReadFile] for a file that it can read, but not parse.
type SyntaxError struct{ error }

// ReadFile reads a property file. The error names the file.
func ReadFile(path string) (*File, error) {
	raw, err := files.Read(path, MaxSize)
	if err != nil {
		return nil, err
	}
	f, err := ParseFile(raw)
	if err != nil {
		return nil, SyntaxError{fmt.Errorf("%s: %w", path, err)}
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
	unindented := make([]string, len(f.text))
	for i, line := range f.text {
		unindented[i] = strings.TrimLeftFunc(line, input.IsSpace)
	}
	for l := range logicalLines(unindented, fileComments) {
		line, err := l.parse()
		if err != nil {
			return nil, err
		}
		unpadded := strings.TrimRightFunc(l.text, input.IsSpace)
		line.Key, line.Value = input.Trim(line.Key), input.Trim(line.Value)
		line.Padded, line.Latin1 = unpadded != l.text, !utf8.ValidString(l.text)
		line.EndsInEscapedSpace = line.Padded && endsInEscape(unpadded)
		line.Swallowed = keysOf(unindented[l.first:min(l.last, len(unindented))])
		f.Lines = append(f.Lines, line)
	}
	return f, nil
}

// keysOf returns the keys that lines would have on their own.
func keysOf(lines []string) (keys []string) {
	for _, line := range lines {
		key, _, _ := split(line)
		keys = append(keys, key)
	}
	return keys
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
