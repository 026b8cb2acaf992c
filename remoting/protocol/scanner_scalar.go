package protocol

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// str copies the text into a string. It fails without copying if the string would exceed the memory limit of the
// scanner.
func (s *scanner) str(text []byte) string {
	switch {
	case s.budget != nil && len(text) > s.budget.bytes:
		s.take(0, len(text))
		return ""
	case utf8.Valid(text):
		return string(text)
	}
	return string(bytes.ToValidUTF8(text, []byte("\uFFFD")))
}

// memberName reads the name of a JSON member. The name can be without quotes, since fastjson does not quote integers.
func (s *scanner) memberName() []byte {
	if c := s.peek(); c == '"' || c == '\'' {
		return s.quoted(c)
	}
	return s.bareValue("expected a member name")
}

// scalar reads a string, number, boolean or null and returns its text. Like the Apache name server, it accepts an
// object or array where a string is expected, and returns it as text.
func (s *scanner) scalar() []byte {
	switch c := s.peek(); c {
	case '"', '\'':
		return s.quoted(c)
	case '{', '[':
		start := s.pos
		s.skip()
		return s.data[start:s.pos]
	}
	tok := s.bareValue("expected a value")
	if s.err == nil && !isLiteral(tok) {
		s.fail("expected a value")
	}
	return tok
}

// bareValue reads a JSON value without quotes. If there is none, it fails with the given error message.
func (s *scanner) bareValue(expected string) []byte {
	s.peek()
	start := s.pos
	for s.pos < len(s.data) && !delimiter[s.data[s.pos]] {
		s.pos++
	}
	if s.pos == start {
		s.fail(expected)
	}
	return s.data[start:s.pos]
}

var delimiter = func() (t [256]bool) {
	for c := range 0x21 {
		t[c] = true
	}
	for _, c := range []byte(`:,{}[]"'`) {
		t[c] = true
	}
	return t
}()

// isLiteral reports whether a word without quotes is a number, true, false or null.
func isLiteral(word []byte) bool {
	if word[0] != '-' && (word[0] < '0' || word[0] > '9') {
		return string(word) == "true" || string(word) == "false" || string(word) == "null"
	}
	for _, c := range word[1:] {
		if (c < '0' || c > '9') && c != '.' && c != 'e' && c != 'E' && c != '+' && c != '-' {
			return false
		}
	}
	return true
}

func (s *scanner) quoted(quote byte) []byte {
	s.pos++
	start := s.pos
	end := start + indexEnd(s.data[start:], quote)
	if end >= len(s.data) {
		s.fail("string without an end")
		return nil
	}
	if s.data[end] == '\\' {
		return s.unescape(quote)
	}
	s.pos = end + 1
	return s.data[start:end]
}

// indexEnd returns the position of the first quote or backslash, or len(b) if there is none. It checks eight bytes at
// a time, which is faster than two calls of bytes.IndexByte, because most strings are short.
func indexEnd(b []byte, quote byte) int {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	i := 0
	for ; i+8 <= len(b); i += 8 {
		word := binary.LittleEndian.Uint64(b[i:])
		q, e := word^ones*uint64(quote), word^ones*'\\'
		// The lowest 1 bit of this result is in the same byte as the first quote or backslash.
		if hit := ((q-ones)&^q | (e-ones)&^e) & highs; hit != 0 {
			return i + bits.TrailingZeros64(hit)/8
		}
	}
	for i < len(b) && b[i] != quote && b[i] != '\\' {
		i++
	}
	return i
}

// unescape reads the rest of a string that contains escapes.
func (s *scanner) unescape(quote byte) []byte {
	var text []byte
	for s.err == nil {
		rest := s.data[s.pos:]
		n := bytes.IndexAny(rest, `"'\`)
		if n < 0 {
			break
		}
		if s.budget != nil && len(text)+n > s.budget.bytes {
			s.take(0, len(text)+n)
			return nil
		}
		text = append(text, rest[:n]...)
		s.pos += n + 1
		switch rest[n] {
		case quote:
			return text
		case '\\':
			text = s.escape(text)
		default:
			text = append(text, rest[n])
		}
	}
	s.fail("string without an end")
	return nil
}

// escape reads the characters after a backslash and appends the character that they represent.
func (s *scanner) escape(text []byte) []byte {
	if s.pos >= len(s.data) {
		return text
	}
	c := s.data[s.pos]
	s.pos++
	switch c {
	case '"', '\'', '\\', '/':
		return append(text, c)
	case 'b':
		return append(text, '\b')
	case 't':
		return append(text, '\t')
	case 'n':
		return append(text, '\n')
	case 'v':
		return append(text, '\v')
	case 'f':
		return append(text, '\f')
	case 'r':
		return append(text, '\r')
	case 'x':
		return utf8.AppendRune(text, s.hex(2))
	case 'u':
		return utf8.AppendRune(text, s.unicode())
	}
	s.fail("unknown escape")
	return text
}

// unicode reads the digits of \uXXXX. If they are the first half of a surrogate pair, the method also reads the escape
// with the second half. An incomplete pair becomes U+FFFD.
func (s *scanner) unicode() rune {
	r := s.hex(4)
	if !utf16.IsSurrogate(r) || !bytes.HasPrefix(s.data[s.pos:], []byte(`\u`)) {
		return r
	}
	mark := s.pos
	s.pos += 2
	if pair := utf16.DecodeRune(r, s.hex(4)); pair != utf8.RuneError {
		return pair
	}
	s.pos = mark
	return utf8.RuneError
}

func (s *scanner) hex(digits int) rune {
	if s.pos+digits > len(s.data) {
		s.fail("short escape")
		return utf8.RuneError
	}
	n, err := strconv.ParseUint(string(s.data[s.pos:s.pos+digits]), 16, 32)
	if err != nil {
		s.fail("escape that is not hexadecimal")
		return utf8.RuneError
	}
	s.pos += digits
	return rune(n)
}

// If the next JSON value is null, this method skips it and returns true. Otherwise, it returns false and reads nothing.
func (s *scanner) null() bool {
	if s.peek() != 'n' {
		return false
	}
	if tok := s.bareValue("expected a value"); string(tok) != "null" {
		s.fail("expected a value")
		return false
	}
	return true
}

// string reads any JSON value as text. null becomes "".
func (s *scanner) string() string {
	if s.null() {
		return ""
	}
	return s.str(s.scalar())
}

// bool reads a JSON boolean. The text "true" in upper or lower case and numbers other than 0 also mean true.
func (s *scanner) bool() bool {
	tok := s.scalar()
	if n, ok := parseInt(tok); ok {
		return n != 0
	}
	return bytes.EqualFold(tok, []byte("true"))
}

// int64 reads a JSON integer, with or without quotes. For null and "", it returns the given default.
func (s *scanner) int64(def int64) int64 {
	tok := s.scalar()
	if n, ok := parseInt(tok); ok {
		return n
	}
	return s.oddInt(tok, def)
}

// oddInt reads an integer in a form that parseInt does not support, such as 1e3 or 5.0. It refuses long numbers and
// negative exponents, for which strconv.ParseFloat can be very slow.
func (s *scanner) oddInt(tok []byte, def int64) int64 {
	text := string(bytes.TrimSpace(tok))
	if text == "" || text == "null" {
		return def
	}
	if !isShortNumber(text) {
		s.fail("expected an integer")
		return 0
	}
	f, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(f) || f < math.MinInt64 || f >= math.MaxInt64 {
		s.fail("expected an integer")
		return 0
	}
	return int64(f)
}

// isShortNumber reports whether a number has at most 15 characters before its exponent, and an exponent from 0 to 18.
// strconv.ParseFloat needs only one multiplication or division for it.
func isShortNumber(text string) bool {
	digits, exponent, found := strings.Cut(strings.ToLower(text), "e")
	n, err := strconv.ParseUint(strings.TrimPrefix(exponent, "+"), 10, 8)
	return len(digits) <= 15 && (!found || err == nil && n <= 18)
}

// int32 does the same as int64, but fails if the result needs more than 32 bits.
func (s *scanner) int32(def int32) int32 {
	n := s.int64(int64(def))
	if n != int64(int32(n)) {
		s.fail("integer out of range")
		return 0
	}
	return int32(n)
}

// parseInt reads an integer. For up to 18 digits, it is faster than package strconv.
func parseInt(text []byte) (int64, bool) {
	digits := text
	if len(digits) > 0 && digits[0] == '-' {
		digits = digits[1:]
	}
	if len(digits) == 0 {
		return 0, false
	}
	if len(digits) > 18 {
		n, err := strconv.ParseInt(string(text), 10, 64)
		return n, err == nil
	}
	var n int64
	for _, c := range digits {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = n*10 + int64(c-'0')
	}
	if len(digits) < len(text) {
		n = -n
	}
	return n, true
}
