package table

import (
	"maps"
	"slices"
	"strconv"
	"testing"

	"namesrv/internal/testutil/seed"
)

// TestLikeAMap compares a tree with a Go map while both repeatedly grow and become empty. Changes to a copy must not
// affect the original, and vice versa.
func TestLikeAMap(t *testing.T) {
	const keys = 3000 // enough for three levels
	random := seed.Rand(t)
	m, want := new(tree[int]), map[string]int{}
	for _, percentSet := range []int{100, 50, 0, 90, 10, 100, 0, 0, 50} {
		for batch := range slices.Chunk(random.Perm(keys), 100) {
			original, before := m, maps.Clone(want)
			if m = m.Copy(); random.IntN(2) == 0 {
				m, original = original, m
			}
			if percentSet > 0 && random.IntN(2) == 0 { // neighbouring keys in their order, for which Set has a shortcut
				first := 1000 + random.IntN(keys-1100)
				for i := range batch {
					batch[i] = first + i
				}
			}
			for _, n := range batch {
				key := strconv.Itoa(n)
				old, had := want[key]
				got, found := 0, false
				if random.IntN(100) < percentSet {
					want[key] = random.Int()
					got, found = m.Set(key, want[key])
				} else {
					delete(want, key)
					got, found = m.Delete(key)
				}
				if got != old || found != had {
					t.Fatalf("key %s had %d, %v, want %d, %v", key, got, found, old, had)
				}
			}
			checkEqual(t, original, before)
			checkEqual(t, m, want)
		}
	}
}

func checkEqual(t *testing.T, m *tree[int], want map[string]int) {
	t.Helper()
	var keys []string
	cursor := m.Cursor()
	for key, value := range m.Scan {
		keys = append(keys, key)
		if got, _ := cursor.Get(key); got != want[key] || value != got {
			t.Fatalf("key %s has %d and %d, want %d", key, value, got, want[key])
		}
		if value%3 == 0 {
			if _, found := cursor.Get(key + " missing"); found {
				t.Fatalf("the cursor finds a missing key after %s", key)
			}
		}
	}
	if m.Len() != len(want) || !slices.Equal(keys, slices.Sorted(maps.Keys(want))) {
		t.Fatalf("%d keys, counted as %d, want %d in order", len(keys), m.Len(), len(want))
	}
	for range m.Scan {
		break // panics if Scan continues
	}
}
