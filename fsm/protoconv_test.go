package fsm

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"namesrv/fsm/fsmpb"
)

// TestDamagedPrefixesAreRefused promises that the shortened topic names in a log entry can neither cause a panic nor grow
// without limit when they are completed.
func TestDamagedPrefixesAreRefused(t *testing.T) {
	const many = maxInflated / 255
	for want, m := range map[error]*fsmpb.Register{
		errColumns: {Topics: []string{"a"}, SharedPrefixes: []byte{0, 0}},
		errPrefix:  {Topics: []string{"a", "b"}, SharedPrefixes: []byte{0, 2}},
		ErrRegistrationTooLarge: {
			Topics:         append([]string{strings.Repeat("a", 255)}, make([]string, many)...),
			SharedPrefixes: append([]byte{0}, bytes.Repeat([]byte{255}, many)...),
		},
	} {
		if err := restorePrefixes(m.Topics, m.SharedPrefixes); !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
}
