package fieldnames

import (
	"reflect"
	"slices"
	"testing"
	"time"
)

func TestWalk(t *testing.T) {
	type embedded struct {
		Inlined int `json:"inlined"`
	}
	type node struct {
		embedded
		Time     time.Time                          `json:"time,omitzero"`
		Children []*node                            `json:"children"`
		Nested   map[string]struct{ Untagged bool } `json:"nested"`
		Unnamed  []byte                             `json:",omitempty"`
		Any      any                                `json:"any"`
		Skipped  int                                `json:"-"`
		_        int
	}
	w := walker{format: "json"}
	w.walk("root", reflect.TypeFor[node](), "")

	lines := []string{
		"root.inlined", "root.time omitzero", "root.children[]", "root.nested{}.Untagged", "root.Unnamed omitempty",
	}
	if !slices.Equal(w.lines, lines) {
		t.Errorf("lines = %q, want %q", w.lines, lines)
	}
	problems := []string{
		"root.nested{}.Untagged needs a name in its json tag",
		"root.Unnamed needs a name in its json tag",
		"root.any has an interface type, whose fields cannot be checked",
	}
	if !slices.Equal(w.problems, problems) {
		t.Errorf("problems = %q, want %q", w.problems, problems)
	}
}
