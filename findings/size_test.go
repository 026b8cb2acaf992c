package findings

import "testing"

func TestFullTables(t *testing.T) {
	testRule(t, fullTables, []ruleTest{
		{"no tables", Snapshot{}, nil},
		{"enough room", Snapshot{TableBytes: 84, MaxTableBytes: 100}, nil},
		{"nearly full", Snapshot{TableBytes: 85, MaxTableBytes: 100}, []string{"The tables are nearly full: they use 85 % of maxTableBytes"}},
	})
}
