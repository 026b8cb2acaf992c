package findings

import (
	"testing"
	"time"
)

func TestDifferentClocks(t *testing.T) {
	clocks := func(offsets ...time.Duration) Input {
		all := peers("n1", "n2", "n3")[:len(offsets)]
		for i, offset := range offsets {
			all[i].Clock = offset
		}
		return Input{Peers: all}
	}
	testRule(t, differentClocks, []ruleTest{
		{"one peer", clocks(0), nil},
		{"nearly the same", clocks(0, time.Second, -time.Second), nil},
		{"one ahead", clocks(0, 0, time.Minute), []string{"The clock of peer n3 is 1m0s ahead of the others"}},
		{"seen from the wrong one", clocks(-time.Minute, -time.Minute, 0), []string{"The clock of peer n3 is 1m0s ahead of the others"}},
		{"one of two", clocks(0, -5*time.Second), []string{"The clock of peer n2 is 5s behind the others"}},
	})
}
