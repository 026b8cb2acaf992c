package protocol

import (
	"fmt"
	"strings"
)

// maxDepth limits nested objects and arrays, so that a malicious body cannot exhaust the stack. Real bodies have five
// levels.
const maxDepth = 128

// scanner reads JSON without building a tree. It accepts malformed JSON that RocketMQ writes. After the first error,
// its methods return zero values, and objects and arrays have no further elements. Therefore callers check for errors
// only once, when they call finalError.
type scanner struct {
	data   []byte
	pos    int
	depth  int
	budget *budget         // limits the size of decoded lists; may be nil
	names  strings.Builder // memory that topic names share
	err    error

	hasTable bool // the scanner has already read a table of topics
}

// newScanner returns a scanner for data. The strings that it returns are valid UTF-8, with U+FFFD in place of invalid bytes.
func newScanner(data []byte) scanner { return scanner{data: data} }

func (s *scanner) fail(what string) {
	if s.err == nil {
		s.err = fmt.Errorf("%w: %s at byte %d", errSyntax, what, s.pos)
	}
}

// finalError returns the first error of the scanner. Text after the JSON value is an error, too.
func (s *scanner) finalError() error {
	if s.err == nil && (s.peek() != 0 || s.pos < len(s.data)) {
		s.fail("unexpected text after the value")
	}
	return s.err
}

var whiteSpace = [256]bool{' ': true, '\t': true, '\n': true, '\r': true, '\f': true, '\b': true}

// peek skips white space and returns the next byte without reading it, or 0 at the end and after an error.
func (s *scanner) peek() byte {
	if s.err != nil {
		return 0
	}
	for s.pos < len(s.data) {
		if c := s.data[s.pos]; !whiteSpace[c] {
			return c
		}
		s.pos++
	}
	return 0
}

func (s *scanner) open(bracket byte) {
	if s.peek() != bracket {
		s.fail("expected " + string(bracket))
		return
	}
	s.pos++
	if s.depth++; s.depth > maxDepth {
		s.fail("nested too deeply")
	}
}

// nextElement moves to the next element of an object or array, and returns false if there is none. If needComma is
// true, there must be a comma before the element.
func (s *scanner) nextElement(closing byte, needComma bool) bool {
	c := s.peek()
	if c == closing {
		s.pos++
		s.depth--
		return false
	}
	if needComma {
		if c != ',' {
			s.fail("expected a comma")
			return false
		}
		s.pos++
	}
	return s.err == nil
}

// objectReader walks over the members of an object:
//
//	for m := s.object(); m.next(); { switch string(m.key) { … default: s.skip() } }
//
// Each iteration must read the value that follows the key.
type objectReader struct {
	s         *scanner
	key       []byte // text of the name, without quotes
	needComma bool
}

func (s *scanner) object() objectReader {
	s.open('{')
	return objectReader{s: s}
}

func (r *objectReader) next() bool {
	s := r.s
	if !s.nextElement('}', r.needComma) {
		return false
	}
	r.needComma = true
	r.key = s.memberName()
	if s.peek() != ':' {
		s.fail("expected a colon")
		return false
	}
	s.pos++
	return true
}

// arrayReader walks over the elements of a JSON array. Use it like objectReader, which walks over a JSON object.
type arrayReader struct {
	s         *scanner
	needComma bool
}

func (s *scanner) array() arrayReader {
	s.open('[')
	return arrayReader{s: s}
}

func (r *arrayReader) next() bool {
	ok := r.s.nextElement(']', r.needComma)
	r.needComma = true
	return ok
}

// skip reads and ignores one JSON value of any type.
func (s *scanner) skip() {
	switch s.peek() {
	case '{':
		for m := s.object(); m.next(); {
			s.skip()
		}
	case '[':
		for e := s.array(); e.next(); {
			s.skip()
		}
	default:
		s.scalar()
	}
}
