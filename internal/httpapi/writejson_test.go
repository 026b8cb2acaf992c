package httpapi

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"

	"namesrv/admin/api"
)

// TestLongTextsAreWrittenInParts promises that the response is correct JSON, although long texts are encoded in parts.
func TestLongTextsAreWrittenInParts(t *testing.T) {
	want := map[string]map[string]string{"empty": {}, "<a>": {
		"control": strings.Repeat("\x01", 3*textPart), "wide": "x" + strings.Repeat("\U0001F600", textPart), "short": "é"}}
	out := &measuredResponse{ResponseRecorder: httptest.NewRecorder()}
	writeJSON(out, http.StatusOK, want)
	var got map[string]map[string]string
	if err := json.Unmarshal(out.Body.Bytes(), &got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the answer of %d bytes differs: %v", out.Body.Len(), err)
	}
	if out.longest > 6*textPart {
		t.Errorf("%d bytes were encoded at once", out.longest)
	}
}

func TestLongListsAreWrittenInParts(t *testing.T) {
	for name, value := range map[string]any{
		"topics": slices.Repeat([]string{"topic"}, 100_000),
		"events": api.Events{Events: make([]api.Event, 10_000)},
	} {
		out := &measuredResponse{ResponseRecorder: httptest.NewRecorder()}
		if writeJSON(out, http.StatusOK, value); out.longest > out.Body.Len()/4 || !json.Valid(out.Body.Bytes()) {
			t.Errorf("%s: %d of %d bytes were encoded at once", name, out.longest, out.Body.Len())
		}
	}
}

// measuredResponse records the size of the longest write.
type measuredResponse struct {
	*httptest.ResponseRecorder
	longest int
}

func (m *measuredResponse) Write(b []byte) (int, error) {
	m.longest = max(m.longest, len(b))
	return m.ResponseRecorder.Write(b)
}
