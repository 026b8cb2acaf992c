package protocol

import (
	"bytes"
	"unicode/utf8"
)

// decodePlainHeader decodes JSON headers without white space, escapes and unusual members, as RocketMQ's clients write
// nearly all of them. It is faster than decodeJSONHeader. For any other header, it returns false. The caller must then
// reset c and call decodeJSONHeader.
func decodePlainHeader(header []byte, c *Command, reuse map[string]string) bool {
	r := plainHeader{rest: header}
	for more := r.skip(`{`); more; more = r.skip(`,`) {
		switch {
		case r.skip(`"code":`):
			c.Code = Code(r.int32())
		case c.ExtFields == nil && r.skip(`"extFields":{`):
			c.ExtFields = r.fields(reuse)
		case r.skip(`"flag":`):
			c.Flag = r.int32()
		case r.skip(`"language":"`):
			c.Language = r.language()
		case r.skip(`"opaque":`):
			c.Opaque = r.int32()
		case r.skip(`"version":`):
			c.Version = r.int32()
		case r.skip(`"serializeTypeCurrentRPC":"JSON"`), r.skip(`"remark":""`):
		default:
			return false
		}
		if string(r.rest) == `}` {
			return !r.odd
		}
	}
	return false
}

// plainHeader reads the parts of a JSON header for decodePlainHeader.
type plainHeader struct {
	rest []byte // text that is not read yet
	odd  bool   // the header needs decodeJSONHeader
}

// skip reads the given text if the header continues with it.
func (h *plainHeader) skip(text string) bool {
	if len(h.rest) < len(text) || string(h.rest[:len(text)]) != text {
		return false
	}
	h.rest = h.rest[len(text):]
	return true
}

// language reads the name of a language in upper case, and the quote after it.
func (h *plainHeader) language() Language {
	if h.skip(`JAVA"`) {
		return Java
	}
	n := 0
	for n < len(h.rest) && 'A' <= h.rest[n] && h.rest[n] <= 'Z' {
		n++
	}
	language := languageNamed(string(h.rest[:n]))
	h.rest = h.rest[n:]
	h.odd = !h.skip(`"`) || h.odd
	return language
}

// int32 reads a number of at most nine digits, so that it cannot overflow.
func (h *plainHeader) int32() int32 {
	sign, n, i := int32(1), int32(0), 0
	if len(h.rest) > 0 && h.rest[0] == '-' {
		sign, i = -1, 1
	}
	first := i
	for i < len(h.rest) && h.rest[i]-'0' <= 9 && i-first < 9 {
		n = n*10 + int32(h.rest[i]-'0')
		i++
	}
	h.odd = h.odd || i == first
	h.rest = h.rest[i:]
	return sign * n
}

// fields reads an object whose values are strings without escapes. It copies the whole text once, and all strings are
// parts of this copy.
func (h *plainHeader) fields(reuse map[string]string) map[string]string {
	if reuse == nil {
		reuse = map[string]string{}
	}
	clear(reuse)
	end := bytes.IndexByte(h.rest, '}')
	if end < 0 || !utf8.Valid(h.rest[:end]) {
		*h = plainHeader{odd: true}
		return reuse
	}
	text := string(h.rest[:end])
	h.rest = h.rest[end+1:]
	for n := 0; text != ""; n++ {
		key, value, rest, ok := cutField(text, n > 0)
		if !ok || n >= maxFields {
			h.odd = true
			break
		}
		reuse[key], text = value, rest
		h.odd = h.odd || len(reuse) <= n // after a duplicate name, the copy is larger than the fields, whose size the server counts
	}
	return reuse
}

// cutField cuts the name and value of a JSON member off the beginning of text. If the last argument is true, the text
// must begin with a comma.
func cutField(text string, comma bool) (key, value, rest string, ok bool) {
	if comma {
		if text[0] != ',' {
			return "", "", text, false
		}
		text = text[1:]
	}
	key, rest, ok = cutQuoted(text)
	if !ok || rest == "" || rest[0] != ':' {
		return "", "", text, false
	}
	value, rest, ok = cutQuoted(rest[1:])
	return key, value, rest, ok
}

// cutQuoted cuts a quoted string without escapes off the beginning of text.
func cutQuoted(text string) (quoted, rest string, ok bool) {
	if text == "" || text[0] != '"' {
		return "", text, false
	}
	for i := 1; i < len(text) && text[i] != '\\'; i++ {
		if text[i] == '"' {
			return text[1:i], text[i+1:], true
		}
	}
	return "", text, false
}
