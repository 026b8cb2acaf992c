package protocol

import (
	"bytes"
	"fmt"
	"math"
)

// ParseKVConfig decodes the file in which the Apache name server stores its KV table, and returns the values by
// namespace and key. Null values are left out. The result is nil if the file has no configTable. For a malformed or
// empty file, the error is ErrBody.
func ParseKVConfig(file []byte) (map[string]map[string]string, error) {
	s := newScanner(withoutExtras(file))
	var tables map[string]map[string]string
	for m := s.object(); m.next(); {
		if string(m.key) != "configTable" {
			s.skip()
			continue
		}
		if s.null() {
			continue
		}
		if tables == nil {
			tables = make(map[string]map[string]string)
		}
		for ns := s.object(); ns.next(); {
			tables[s.str(ns.key)] = s.fields(nil, math.MaxInt)
		}
	}
	if err := s.finalError(); err != nil {
		return nil, fmt.Errorf("%w: KV configuration: %w", ErrBody, err)
	}
	return tables, nil
}

// withoutExtras returns a copy of a JSON text with blanks in place of its comments, and of each comma after a last
// element. The Apache name server accepts both in a file that somebody has edited.
func withoutExtras(file []byte) []byte {
	text := bytes.Clone(file)
	comma := -1 // position of a comma after which nothing has followed yet
	for at := 0; at < len(text); at++ {
		if n := commentLength(text[at:]); n > 0 {
			copy(text[at:], bytes.Repeat([]byte(" "), n))
		}
		switch c := text[at]; c {
		case ' ', '\t', '\r', '\n':
			continue
		case ',':
			comma = at
			continue
		case '}', ']':
			if comma >= 0 {
				text[comma] = ' '
			}
		case '"', '\'':
			for at++; at < len(text) && text[at] != c; at++ {
				if text[at] == '\\' {
					at++
				}
			}
		}
		comma = -1
	}
	return text
}

// commentLength returns the length of the comment at the beginning of a text, or 0.
func commentLength(text []byte) int {
	switch {
	case bytes.HasPrefix(text, []byte("//")):
		line, _, _ := bytes.Cut(text, []byte("\n"))
		return len(line)
	case bytes.HasPrefix(text, []byte("/*")):
		if end := bytes.Index(text[2:], []byte("*/")); end >= 0 {
			return end + 4
		}
		return len(text)
	}
	return 0
}
