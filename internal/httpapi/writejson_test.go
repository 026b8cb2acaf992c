package httpapi

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

// TestLongTextsAreWrittenInParts promises that the response is correct JSON, although long texts are encoded in parts.
func TestLongTextsAreWrittenInParts(t *testing.T) {
	want := map[string]map[string]string{"empty": {}, "<a>": {
		"control": strings.Repeat("\x01", 3*textPart), "wide": "x" + strings.Repeat("\U0001F600", textPart), "short": "é"}}
	var text strings.Builder
	longest := 0
	out := writerFunc(func(b []byte) (int, error) {
		longest = max(longest, len(b))
		return text.Write(b)
	})
	if err := writeValue(out, reflect.ValueOf(want)); err != nil {
		t.Fatal(err)
	}
	var got map[string]map[string]string
	if err := json.Unmarshal([]byte(text.String()), &got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the answer of %d bytes differs: %v", text.Len(), err)
	}
	if longest > 6*textPart {
		t.Errorf("%d bytes were encoded at once", longest)
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }
