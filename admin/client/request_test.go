package client

import (
	"io"
	"net/http"
	"strings"
	"testing"
)

// TestResponsesHaveABound promises that the client returns an error if a response is too long, instead of a part of the
// answer.
func TestResponsesHaveABound(t *testing.T) {
	client := &Client{}
	for text, fits := range map[string]bool{"": true, "1234": true, "12345": false} {
		got, err := client.readUpTo(t.Context(), &http.Response{Body: io.NopCloser(strings.NewReader(text))}, 4)
		if fits && string(got) != text || (err == nil) != fits {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}
