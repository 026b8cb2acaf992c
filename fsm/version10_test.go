package fsm

import (
	"bytes"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"namesrv/fsm/fsmpb"
)

// TestVersion10EqualsAtLevel confirms that commands can carry the cluster's level instead of their lowest version.
func TestVersion10EqualsAtLevel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := New(), New()
		var past []*Registration
		for index := range uint64(rapid.IntRange(1, 60).Draw(t, "commands")) {
			st := drawStep(t, a.State(), past)
			if st.reg != nil {
				st.reg.Version = 10
				st.command, past = EncodeRegister(st.reg), append(past, st.reg)
			}
			if _, err := DecodeLate(st.command, 0); err == nil && rapid.Bool().Draw(t, "journal") {
				late, _ := DecodeLate(AtLevel(st.command, 10), rapid.Uint64Range(0, index).Draw(t, "since"))
				st.command = EncodeJournal([]Late{late})
			}
			lowest := a.Apply(index, 0, loggedAt(10, AtLevel(slices.Clone(st.command), 10))())
			stamped := b.Apply(index, 0, loggedAt(10, slices.Concat(st.command, marshal(&fsmpb.Command{Version: 10})))())
			if !bytes.Equal(EncodeResult(lowest), EncodeResult(stamped)) {
				t.Fatalf("results differ: %+v and %+v", lowest, stamped)
			}
			if !bytes.Equal(image(t, a.State(), index), image(t, b.State(), index)) {
				t.Fatal("tables or histories differ")
			}
		}
	})
}
