//go:build system || long

package conformance

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// keyStyle says whether the integer keys in a JSON body have quotes. The test compares this, because some clients can
// read only one of the two forms.
type keyStyle string

const (
	noKeys    keyStyle = "no integer keys"
	bareKeys  keyStyle = "bare integer keys"
	quoted    keyStyle = "quoted integer keys"
	mixedKeys keyStyle = "mixed integer keys"
)

// quoteKeys adds the missing quotes to integer keys in the JSON of a name server, such as {0:"a"}. It also returns
// whether the integer keys had quotes before, and whether there was white space between tokens.
func quoteKeys(body []byte) (out []byte, style keyStyle, spaced bool) {
	style = noKeys
	for i := 0; i < len(body); {
		end := tokenEnd(body, i)
		token := body[i:end]
		isKey := end < len(body) && body[end] == ':'
		switch {
		case bytes.ContainsRune([]byte(" \t\r\n"), rune(token[0])):
			spaced = true
		case isKey && integer.Match(token):
			style = style.and(bareKeys)
			token = fmt.Appendf(nil, "%q", token)
		case isKey && integer.Match(bytes.Trim(token, `"`)):
			style = style.and(quoted)
		}
		out = append(out, token...)
		i = end
	}
	return out, style, spaced
}

var integer = regexp.MustCompile(`^-?[0-9]+$`)

func (k keyStyle) and(next keyStyle) keyStyle {
	if k == noKeys || k == next {
		return next
	}
	return mixedKeys
}

// tokenEnd returns the end of the JSON string, word or character that starts at position i.
func tokenEnd(b []byte, i int) int {
	end := i + 1
	switch {
	case b[i] == '"':
		for end < len(b) && b[end] != '"' {
			if b[end] == '\\' {
				end++
			}
			end++
		}
		return min(end+1, len(b))
	case strings.ContainsRune(`{}[]:, `+"\t\r\n", rune(b[i])):
		return end
	}
	for end < len(b) && !strings.ContainsRune(`{}[]:,"`+" \t\r\n", rune(b[end])) {
		end++
	}
	return end
}

// canonicalBody returns a JSON body with sorted maps and lists, so that two bodies can be compared. Some answers list
// all brokers or topics on the server, including those of other scenarios. For such answers, canonicalBody removes all
// names for which isOwn returns false. For other answers, isOwn is nil.
func canonicalBody(body []byte, isOwn func(name string) bool) string {
	if len(body) == 0 {
		return "none"
	}
	standard, _, _ := quoteKeys(body)
	d := json.NewDecoder(bytes.NewReader(standard))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil || d.More() {
		return fmt.Sprintf("not JSON: %q", body)
	}
	if isOwn != nil {
		v = removeForeign(v, isOwn)
	}
	return string(mustJSON(sorted(v)))
}

// removeForeign takes a response that lists all brokers or topics on the server, and removes those of other scenarios.
// The function isOwn returns true for the names of the current scenario.
func removeForeign(v any, isOwn func(string) bool) any {
	top, ok := v.(map[string]any)
	if !ok {
		return v
	}
	delete(top, "brokerAddr") // topic lists contain the address of a random broker
	for member, x := range top {
		switch x := x.(type) {
		case map[string]any:
			maps.DeleteFunc(x, func(name string, _ any) bool { return !isOwn(name) })
		case []any:
			top[member] = slices.DeleteFunc(x, func(v any) bool {
				name, ok := v.(string)
				return !ok || !isOwn(name)
			})
		}
	}
	return top
}

func sorted(v any) any {
	switch v := v.(type) {
	case map[string]any: // maps need no sorting, because json.Marshal sorts the keys
		for name, x := range v {
			v[name] = sorted(x)
		}
	case []any:
		for i, x := range v {
			v[i] = sorted(x)
		}
		slices.SortFunc(v, func(a, b any) int { return bytes.Compare(mustJSON(a), mustJSON(b)) })
	}
	return v
}

// javaError matches the beginning of a Java exception in a response of the Apache name server.
var javaError = regexp.MustCompile(`^[a-z]+(\.[a-z0-9]+)+\.[A-Z]\w*(Exception|Error)\b`)

// exceptionText is the text that replaces a Java exception in a response before answers are compared. The original text
// contains line numbers from the source of the Apache name server.
const exceptionText = "<text of a Java exception>"

func remarkText(remark *string) string {
	switch {
	case remark == nil:
		return "null"
	case javaError.MatchString(*remark):
		return exceptionText
	}
	return fmt.Sprintf("%q", *remark)
}

func fieldsText(fields map[string]string) string {
	if fields == nil {
		return "none"
	}
	return string(mustJSON(fields))
}

func TestQuoteKeys(t *testing.T) {
	for _, tt := range []struct {
		name, in, out string
		style         keyStyle
		spaced        bool
	}{
		{"bare", `{"a":{0:"x:1",-1:"y"}}`, `{"a":{"0":"x:1","-1":"y"}}`, bareKeys, false},
		{"quoted", `{"0":1}`, `{"0":1}`, quoted, false},
		{"inside a string", `{"a":"{0:\"1"}`, `{"a":"{0:\"1"}`, noKeys, false},
		{"mixed", `{0:1,"1":2}`, `{"0":1,"1":2}`, mixedKeys, false},
		{"spaces", `{ "a": 1}`, `{ "a": 1}`, noKeys, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			out, style, spaced := quoteKeys([]byte(tt.in))
			if string(out) != tt.out || style != tt.style || spaced != tt.spaced {
				t.Errorf("%s, %s, spaces %v; want %s, %s, %v", out, style, spaced, tt.out, tt.style, tt.spaced)
			}
		})
	}
}
