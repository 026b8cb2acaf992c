package sanitize

import (
	"bytes"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// Text returns a text as one line of printable characters. It replaces characters that are not printable, and bytes
// that are not UTF-8, by escapes as in Go source code.
func Text(text string) string {
	if prints(text) {
		return text
	}
	var out strings.Builder
	for len(text) > 0 {
		_, size := utf8.DecodeRuneInString(text)
		if char := text[:size]; prints(char) {
			out.WriteString(char)
		} else {
			quoted := strconv.QuoteToASCII(char)
			out.WriteString(quoted[1 : len(quoted)-1])
		}
		text = text[size:]
	}
	return out.String()
}

// Prefix returns the beginning of a text, with at most limit bytes. It does not cut a character in two.
func Prefix(text string, limit int) string {
	end := min(limit, len(text))
	for end < len(text) && end > limit-utf8.UTFMax && !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end]
}

// isPrint reports whether a character is visible. In contrast to unicode.IsPrint, this excludes characters that terminals do
// not show. Two different names could look the same otherwise.
func isPrint(r rune) bool {
	return unicode.IsPrint(r) && !unicode.In(r, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector)
}

func prints(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return !isPrint(r) })
}

// JSON returns a writer for the output of a JSON encoder. It escapes the control characters that the encoder of the
// standard library does not escape, and writes the result to w. The bytes of one character must not be split between
// two writes. Package json never does this, because it writes whole tokens.
func JSON(w io.Writer) io.Writer { return jsonWriter{w} }

type jsonWriter struct{ to io.Writer }

// Write implements io.Writer. It does not escape line breaks, because the JSON encoder writes them only between values.
func (w jsonWriter) Write(p []byte) (int, error) {
	out := p
	if !utf8.Valid(p) || bytes.ContainsFunc(p, func(r rune) bool { return r != '\n' && !isPrint(r) }) {
		out = escapeJSON(p)
	}
	if _, err := w.to.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}

func escapeJSON(p []byte) []byte {
	out := make([]byte, 0, len(p)+len(p)/8)
	for len(p) > 0 {
		r, size := utf8.DecodeRune(p)
		if r == '\n' || isPrint(r) && (r != utf8.RuneError || size > 1) {
			out = append(out, p[:size]...)
		} else {
			for _, unit := range utf16.AppendRune(nil, r) {
				out = fmt.Appendf(out, `\u%04x`, unit)
			}
		}
		p = p[size:]
	}
	return out
}
