package jsonout

import (
	"strings"
	"testing"
)

func TestWrite(t *testing.T) {
	value := struct {
		List  []string       `json:"list"`
		Zero  int            `json:"zero,omitempty"`
		Empty []string       `json:"empty,omitempty"`
		Text  string         `json:"text"`
		Map   map[string]int `json:"map"`
	}{Text: "<&>\xff\u2028", Map: map[string]int{"c": 3, "a": 1, "b": 2}}
	const want = `{"list":[],"text":"<&>` + "\ufffd" + `\u2028","map":{"a":1,"b":2,"c":3}}` + "\n"
	var got strings.Builder
	if err := Write(&got, value); err != nil || got.String() != want {
		t.Errorf("got %q, %v, want %q", got.String(), err, want)
	}
}
