package findings

import "testing"

func TestFullTables(t *testing.T) {
	testRule(t, fullTables, []ruleTest{
		{"no tables", Input{}, nil},
		{"enough room", Input{TableBytes: 84, MaxTableBytes: 100}, nil},
		{"nearly full", Input{TableBytes: 85, MaxTableBytes: 100}, []string{"The tables are nearly full: they use 85 % of maxTableBytes"}},
	})
}
