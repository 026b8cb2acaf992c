package cliutil

import (
	"bytes"
	"errors"
	"testing"

	"namesrv/internal/util/terminal"
)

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
	PrintValue(&terminal.CheckedWriter{W: &out}, "a\x1b\n b")
	if out.String() != "a\x1b\n b\n" {
		t.Errorf("got %q", out.String())
	}
}
