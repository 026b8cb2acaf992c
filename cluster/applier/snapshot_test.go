package applier

import (
	"bytes"
	"fmt"
	"io"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/encoding/protodelim"

	"namesrv/internal/testutil/testmachine"
)

func TestDamagedSnapshotChangesNothing(t *testing.T) {
	t.Parallel()
	good := snapshotOf(t, State{Cluster: "u"})
	for name, raw := range map[string][]byte{"empty": nil, "cut": good[:3], "other length": append([]byte{0xff}, good...), "no state": {2, 0xff, 0xff}} {
		t.Run(name, func(t *testing.T) {
			app := &testmachine.List{Commands: []string{"kept"}}
			m := New(app, "n1-1", 0, func(error) {})
			if err := m.Restore(io.NopCloser(bytes.NewReader(raw))); err == nil {
				t.Error("restored")
			}
			if diff := cmp.Diff([]string{"kept"}, app.All()); diff != "" || m.Now().Cluster != "" {
				t.Errorf("changed: %s, uuid %q", diff, m.Now().Cluster)
			}
		})
	}
}

// snapshotOf returns a snapshot that contains the state s of this package, and no data of the state machine.
func snapshotOf(t *testing.T, s State) []byte {
	t.Helper()
	var out bytes.Buffer
	if _, err := protodelim.MarshalTo(&out, storedState(s, 5)); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// pickyMachine refuses every snapshot, as if a newer binary had written it.
type pickyMachine struct{ *testmachine.List }

func (pickyMachine) Restore(io.Reader) error {
	return fmt.Errorf("tables: %w: use a newer one", ErrNewerSnapshot)
}

func TestNewerSnapshotEndsTheMember(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		app   StateMachine
		level uint32
	}{
		"of the cluster": {new(testmachine.List), FirstLevel + 1},
		"of the tables":  {pickyMachine{new(testmachine.List)}, FirstLevel},
	} {
		t.Run(name, func(t *testing.T) {
			var failed error
			m := New(tc.app, "n1-1", 0, func(err error) { failed = err })
			err := m.Restore(io.NopCloser(bytes.NewReader(snapshotOf(t, State{Cluster: "u", Level: tc.level}))))
			if err == nil || failed == nil || m.Broken() == nil {
				t.Errorf("%v, failed %v, broken %v", err, failed, m.Broken())
			}
		})
	}
}
