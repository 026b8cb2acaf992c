package properties

import (
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// MaxSize is the size limit for a property file, in bytes. Callers should not read larger files.
// All known settings together take about 10 kB.
const MaxSize = 1 << 20

// blanks are the white space characters in the format of java.util.Properties.
const blanks = " \t\f"

var javaComments = []string{"#", "!"}

// Parse reads properties that a program has sent, exactly as Java does. If a key occurs several times, its last value
// wins. The only possible error is a malformed \uXXXX. The error names the line.
func Parse(text []byte) (map[string]string, error) {
	settings := make(map[string]string)
	for l := range logicalLines(strings.Split(lineEnds.Replace(string(text)), "\n"), javaComments) {
		line, err := l.parse()
		if err != nil {
			return nil, err
		}
		settings[line.Key] = line.Value
	}
	return settings, nil
}

// logicalLine is a line together with its continuations.
type logicalLine struct {
	first, last int // numbers of the lines
	text        string
}

func (l logicalLine) parse() (Line, error) {
	text := decode([]byte(l.text))
	if slices.Contains(escapePattern.FindAllString(text, -1), `\u`) {
		return Line{}, fmt.Errorf(`line %d: malformed \uXXXX: four hexadecimal digits must follow \u; in paths, use `+
			`/ or \\ as the separator`, l.first)
	}
	key, value, assigns := split(text)
	return Line{Number: l.first, last: l.last, Key: unescape(key), Value: unescape(value), Assigns: assigns}, nil
}

// decode converts text from UTF-8 or ISO-8859-1 to UTF-8.
func decode(text []byte) string {
	if utf8.Valid(text) {
		return string(text)
	}
	runes := make([]rune, len(text))
	for i, b := range text {
		runes[i] = rune(b)
	}
	return string(runes)
}

var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// logicalLines returns the logical lines of a property file. If a line ends with a backslash, the logical line
// continues on the next line, even if that one looks like a comment. Comments and empty lines are skipped.
func logicalLines(lines, commentMarks []string) iter.Seq[logicalLine] {
	return func(yield func(logicalLine) bool) {
		var logical strings.Builder
		start := 0 // number of the first line of the current logical line; 0 before the next logical line starts
		for i, line := range append(slices.Clip(lines), "") {
			line = strings.TrimLeft(line, blanks)
			isComment := slices.ContainsFunc(commentMarks, func(mark string) bool { return strings.HasPrefix(line, mark) })
			if start == 0 && (line == "" || isComment) {
				continue
			}
			if start == 0 {
				start = i + 1
			}
			if endsInEscape(line) {
				logical.WriteString(line[:len(line)-1])
				continue
			}
			logical.WriteString(line)
			if logical.Len() > 0 && !yield(logicalLine{start, i + 1, logical.String()}) {
				return
			}
			logical.Reset()
			start = 0
		}
	}
}

// endsInEscape reports whether a line ends with an odd number of backslashes. Each pair stands for one backslash.
func endsInEscape(line string) bool {
	return (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1
}

// split separates the key and the value of a line at the first unescaped "=", ":" or white space.
func split(line string) (key, value string, assigns bool) {
	end := keyEnd(line)
	key, value = line[:end], strings.TrimLeft(line[end:], blanks)
	if assigns = value != "" && (value[0] == '=' || value[0] == ':'); assigns {
		value = strings.TrimLeft(value[1:], blanks)
	}
	return key, value, assigns
}

func keyEnd(line string) int {
	for i := 0; i < len(line); i++ {
		switch line[i] {
		case '\\':
			i++ // skip the escaped character, which is part of the key
		case '=', ':', ' ', '\t', '\f':
			return i
		}
	}
	return len(line)
}

// escapePattern matches one escape sequence, or several \uXXXX in a row, because two of these can form a surrogate
// pair.
var escapePattern = regexp.MustCompile(`(\\u[0-9A-Fa-f]{4})+|\\.?`)

// unescape replaces escape sequences such as \t by the characters that they stand for. In an unknown
// sequence, it removes only the backslash.
func unescape(raw string) string {
	return escapePattern.ReplaceAllStringFunc(raw, func(escape string) string {
		switch escape {
		case `\t`, `\r`, `\n`, `\f`:
			char, _ := strconv.Unquote(`"` + escape + `"`) // ignore the error, because Go has the same four escape sequences
			return char
		}
		if strings.HasPrefix(escape, `\u`) {
			return decodeUnits(escape)
		}
		return escape[1:]
	})
}

// decodeUnits decodes a sequence of \uXXXX, which are UTF-16 code units. Half a surrogate pair becomes
// U+FFFD.
func decodeUnits(escaped string) string {
	var units []uint16
	for _, digits := range strings.Split(escaped, `\u`)[1:] {
		unit, _ := strconv.ParseUint(digits, 16, 16)
		units = append(units, uint16(unit))
	}
	return string(utf16.Decode(units))
}
