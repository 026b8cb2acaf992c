package access

import (
	"fmt"
	"strings"
	"testing"
)

func TestListsAsForAFlag(t *testing.T) {
	for written, want := range map[string]string{
		"from: 10.0.0.1; 10.0.0.2,": `["10.0.0.1/32" "10.0.0.2/32"] []`,
		"names: east 1, east 2":     `[] ["east 1" "east 2"]`,
		`names: ["b-[a,b]", "c d"]`: `[] ["b-[a,b]" "c d"]`,
	} {
		f, err := ParseFile("allow:\n- role: broker\n  " + written)
		if err != nil {
			t.Fatal(err)
		}
		if r := f.Policy.Allow[0]; fmt.Sprintf("%q %q", r.From, r.Names) != want || !strings.Contains(f.Text, ": [") {
			t.Errorf("%s: %+v, stored as %q", written, r, f.Text)
		}
	}
}
