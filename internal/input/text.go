package input

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"namesrv/internal/files"
)

// ReadText reads a text file of at most limit bytes, and returns it in the form that [Text] describes.
func ReadText(path string, limit int64) (string, error) {
	raw, err := files.Read(path, limit)
	if err != nil {
		return "", err
	}
	text, err := Text(raw)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// Text is like [Decode], and also removes the spaces at the end of each line.
func Text(raw []byte) (string, error) {
	text, err := Decode(raw)
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = strings.TrimRightFunc(line, IsSpace)
	}
	return strings.Join(lines, "\n"), err
}

// lineEnd also matches the line ends of a file that was converted to CRLF twice, and the byte order mark of a file that
// was appended to another.
var lineEnd = regexp.MustCompile("(\r*\n|\r)\ufeff?")

// Decode returns the content of a text file without byte order marks, and with \n as its line ends. It converts UTF-16
// to UTF-8. Other bytes stay as they are, because a comment in any encoding does no harm. A caller that stores text must
// check it with [CheckUTF8].
func Decode(raw []byte) (text string, err error) {
	switch {
	case bytes.HasPrefix(raw, []byte("\xff\xfe\x00\x00")), bytes.HasPrefix(raw, []byte("\x00\x00\xfe\xff")):
		return "", errors.New("the text is in UTF-32: save it as UTF-8")
	case bytes.HasPrefix(raw, []byte("\xff\xfe")), len(raw) > 1 && raw[0] != 0 && raw[1] == 0:
		text, err = fromUTF16(raw, binary.LittleEndian)
	case bytes.HasPrefix(raw, []byte("\xfe\xff")), len(raw) > 1 && raw[0] == 0 && raw[1] != 0:
		text, err = fromUTF16(raw, binary.BigEndian)
	default:
		text = string(raw)
	}
	if err != nil {
		return "", err
	}
	text = lineEnd.ReplaceAllString(strings.TrimLeft(text, "\ufeff"), "\n")
	text = strings.TrimRight(text, "\x00\x1a") // padding, and the end mark of DOS
	if at := strings.IndexByte(text, 0); at >= 0 {
		return "", fmt.Errorf("line %d contains NUL bytes, so the file is binary or partly in UTF-16: save it as UTF-8",
			lineAt(text, at))
	}
	return text, nil
}

var errUTF16 = errors.New("the text starts as UTF-16 but is not valid UTF-16: save it as UTF-8")

func fromUTF16(raw []byte, order binary.ByteOrder) (string, error) {
	units := make([]uint16, len(raw)/2)
	for i := range units {
		units[i] = order.Uint16(raw[2*i:])
	}
	text := string(utf16.Decode(units))
	// A line that a Unix tool has appended to such a file turns into valid characters, but its line end does not.
	isMixed := bytes.HasSuffix(raw, []byte("\n")) && !strings.HasSuffix(text, "\n")
	if len(raw)%2 != 0 || isMixed || !slices.Equal(utf16.Encode([]rune(text)), units) {
		return "", errUTF16
	}
	return text, nil
}

// CheckUTF8 returns an error that names the first line in another encoding.
func CheckUTF8(text string) error {
	for at, r := range text {
		if r == utf8.RuneError && !strings.HasPrefix(text[at:], string(utf8.RuneError)) {
			return fmt.Errorf("line %d is not valid UTF-8 (it may be GBK or Latin-1): convert the file, "+
				"for example with iconv -f GBK -t UTF-8", lineAt(text, at))
		}
	}
	return nil
}

func lineAt(text string, at int) int { return 1 + strings.Count(text[:at], "\n") }

// IsSpace reports whether a character is white space, or one of the invisible characters that come with text from a web page.
func IsSpace(r rune) bool { return unicode.IsSpace(r) || r == '\u200b' || r == '\ufeff' }

// Trim removes the spaces around a value.
func Trim(value string) string { return strings.TrimFunc(value, IsSpace) }
