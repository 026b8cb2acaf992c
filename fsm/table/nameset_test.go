package table

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// TestNameSet compares a nameSet with a map after random changes.
func TestNameSet(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var set NameSet
		want := make(map[string]bool)
		for range rapid.IntRange(1, 8).Draw(t, "rounds") {
			var changes []NameChange
			add := rapid.Bool().Draw(t, "add")
			from, to, step := rapid.IntRange(0, 2000).Draw(t, "from"), rapid.IntRange(0, 2000).Draw(t, "to"), rapid.IntRange(1, 50).Draw(t, "step")
			for i := from; i < to; i += step {
				changes = append(changes, NameChange{fmt.Sprint(i), add})
			}
			for range rapid.IntRange(0, 3).Draw(t, "single") {
				changes = append(changes, NameChange{fmt.Sprint(rapid.IntRange(0, 2000).Draw(t, "name")), rapid.Bool().Draw(t, "add")})
			}
			for _, c := range changes {
				if want[c.Name] = c.Add; !c.Add {
					delete(want, c.Name)
				}
			}
			before, kept := set, slices.Collect(set.All())
			set = set.With(changes)
			if !slices.Equal(kept, slices.Collect(before.All())) {
				t.Fatal("with changed the old set")
			}
			got := slices.Collect(set.All())
			if !slices.Equal(got, slices.Sorted(maps.Keys(want))) || set.Len() != len(got) {
				t.Fatalf("%d names, want %d", len(got), len(want))
			}
			if size, want := set.Bytes(3), 3*len(got)+len(strings.Join(got, "")); size != want {
				t.Fatalf("%d bytes, want %d", size, want)
			}
			for _, block := range set {
				if len(block.names) == 0 || len(block.names) > maxBlock {
					t.Fatalf("a block has %d names", len(block.names))
				}
			}
		}
	})
}

// TestSizeOfNameSetReadsNoNames promises that a change of one topic does not read all topic names of its brokers.
func TestSizeOfNameSetReadsNoNames(t *testing.T) {
	var names []string
	for i := range 1000 {
		names = append(names, fmt.Sprint("topic", i))
	}
	set := NameSetOf(names)
	want := set.Bytes(16)
	for _, block := range set {
		clear(block.names)
	}
	if got := set.Bytes(16); got != want {
		t.Errorf("%d bytes after the names were overwritten, want %d", got, want)
	}
}
