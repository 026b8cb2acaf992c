package terminal

import "testing"

// TestCells promises that a name in a printed table never looks like several cells or rows, and that ordinary names are
// not changed.
func TestCells(t *testing.T) {
	for text, want := range map[string]string{
		"":                    "-",
		"broker-a":            "broker-a",
		"it is 3 entries ä漢":  "it is 3 entries ä漢",
		"a\nb":                `"a\nb"`,
		"a\x1b[31m":           `"a\x1b[31m"`,
		"a  c  0  10.0.0.1:1": `"a  c  0  10.0.0.1:1"`,
		" a":                  `" a"`,
		`"a"`:                 `"\"a\""`,
	} {
		if got := Cell(text); got != want {
			t.Errorf("cell(%q) = %s, want %s", text, got, want)
		}
	}
}
