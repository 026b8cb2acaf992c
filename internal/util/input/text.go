package input

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	textunicode "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"namesrv/internal/util/files"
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

// padding is what some programs write after the end of a text: NUL bytes, and the Ctrl-Z of DOS.
const padding = "\x00\x1a"

// Decode returns the content of a text file without byte order marks, and with \n as its line ends. It converts UTF-16
// that has a byte order mark to UTF-8. Other bytes stay as they are, because a comment in any encoding does no harm.
// A caller that stores text must check it with [CheckUTF8].
func Decode(raw []byte) (string, error) {
	decoded, _, err := transform.Bytes(textunicode.BOMOverride(transform.Nop), raw)
	if err != nil {
		return "", err
	}
	text := lineEnd.ReplaceAllString(strings.TrimRight(string(decoded), padding), "\n")
	if at := strings.IndexByte(text, 0); at >= 0 {
		return "", fmt.Errorf("line %d contains NUL bytes, so the file is binary, UTF-32, or UTF-16 without a "+
			"byte order mark: save it as UTF-8", lineAt(text, at))
	}
	if isGarbled(raw, decoded) {
		return "", errors.New("the text starts as UTF-16 but is not valid UTF-16: save it as UTF-8")
	}
	return text, nil
}

// isGarbled reports whether decoding has lost text. The UTF-16 decoder never fails: it replaces invalid input with
// U+FFFD, and turns a line that "echo >>" has appended, including its line end, into unrelated characters.
func isGarbled(raw, decoded []byte) bool {
	replacement, newline := []byte("\ufffd"), []byte("\n")
	hasReplacements := bytes.Count(decoded, replacement) > bytes.Count(raw, replacement)
	lostLineEnd := bytes.HasSuffix(raw, newline) && !bytes.HasSuffix(decoded, newline)
	return hasReplacements || lostLineEnd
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
