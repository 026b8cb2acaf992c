package web

import (
	"cmp"
	"slices"

	"namesrv/internal/settings"
)

const (
	maxSimilar    = 3   // maximum number of similar names on a page
	maxCandidates = 100 // maximum number of names whose edit distance is computed
)

// similarTopics returns the topics that somebody may have meant by a name, the most similar first. The edit distance to
// a million topics would take too long, so it first selects those with almost the same letters.
func (v *pageRequest) similarTopics(given string) (similar []string) {
	if len(given) > maxName {
		return nil
	}
	type candidate struct {
		name       string
		difference int
	}
	best := topRows[candidate]{limit: maxCandidates, compare: func(a, b candidate) int { return cmp.Compare(a.difference, b.difference) }}
	for t := range v.State.Topics() {
		best.add(candidate{t.Name, letterDifference(given, t.Name)})
	}
	var names []string
	for _, c := range best.sorted() {
		names = append(names, c.name)
	}
	for len(similar) < maxSimilar {
		closest := settings.Closest(given, names)
		if closest == "" {
			break
		}
		similar, names = append(similar, closest), slices.DeleteFunc(names, func(n string) bool { return n == closest })
	}
	return v.userTopicsFirst(similar)
}

// letterDifference estimates how many letters only one of two names has. Order and case do not matter.
func letterDifference(a, b string) (difference int) {
	var counts [64]int
	slot := func(c byte) byte { return c&31 | c>>1&32 } // the same for both cases of a letter
	for i := range len(a) {
		counts[slot(a[i])]++
	}
	for i := range len(b) {
		counts[slot(b[i])]--
	}
	for _, n := range counts {
		difference += max(n, -n)
	}
	return difference
}
