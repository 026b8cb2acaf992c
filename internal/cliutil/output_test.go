package cliutil

import (
	"bytes"
	"errors"
	"testing"
)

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

// TestErrorsAreOneVisibleLine promises that control characters from a name in an error message do not reach the
// terminal.
func TestErrorsAreOneVisibleLine(t *testing.T) {
	var stderr bytes.Buffer
	ReportError(&stderr, errors.Join(errors.New("no topic \x1b[31mred"), errors.New("second")))
	if want := `namesrv: no topic \x1b[31mred; second` + "\n"; stderr.String() != want {
		t.Errorf("got %q, want %q", stderr.String(), want)
	}
}

// TestStoredValuesStayExact promises that a stored value is printed without any change if the output is not a terminal.
func TestStoredValuesStayExact(t *testing.T) {
	var out bytes.Buffer
	PrintValue(&CheckedWriter{W: &out}, "a\x1b\n b")
	if out.String() != "a\x1b\n b\n" {
		t.Errorf("got %q", out.String())
	}
}
