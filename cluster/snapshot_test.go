package cluster

import (
	"bytes"
	"fmt"
	"io"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/encoding/protodelim"
)

func TestSnapshotCarriesEverything(t *testing.T) {
	t.Parallel()
	n := single(t)
	for i := range 20 {
		propose(t, n, fmt.Sprint("c", i))
	}
	eventually(t, "own addresses", func() bool { return len(n.Node.machine.now().peers) == 1 })
	want, index := n.machine.all(), n.Applied()
	if err := n.raft().Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	n.Close()
	n = reopen(t, n)
	waitFormed(t, n)
	if _, err := n.ReadIndex(soon(t)); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, n.machine.all()); diff != "" {
		t.Error(diff)
	}
	if n.Applied() < index {
		t.Errorf("applied index %d after a restart, was %d", n.Applied(), index)
	}
	if p := n.Node.machine.now().peers[n.MemberID()]; p.GetClient() != "n1:9876" {
		t.Errorf("own addresses: %v", p)
	}
}

func TestDamagedSnapshotChangesNothing(t *testing.T) {
	t.Parallel()
	good := snapshotOf(t, state{cluster: "u"})
	for name, raw := range map[string][]byte{"empty": nil, "cut": good[:3], "other length": append([]byte{0xff}, good...), "no state": {2, 0xff, 0xff}} {
		t.Run(name, func(t *testing.T) {
			app := &listMachine{commands: []string{"kept"}}
			m := newMachine(app, "n1-1", 0, func(error) {})
			if err := m.Restore(io.NopCloser(bytes.NewReader(raw))); err == nil {
				t.Error("restored")
			}
			if diff := cmp.Diff([]string{"kept"}, app.all()); diff != "" || m.now().cluster != "" {
				t.Errorf("changed: %s, uuid %q", diff, m.now().cluster)
			}
		})
	}
}

// snapshotOf returns a snapshot that contains the state s of this package, and no data of the state machine.
func snapshotOf(t *testing.T, s state) []byte {
	t.Helper()
	var out bytes.Buffer
	if _, err := protodelim.MarshalTo(&out, storedState(s, 5)); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// pickyMachine refuses every snapshot, as if a newer binary had written it.
type pickyMachine struct{ *listMachine }

func (pickyMachine) Restore(io.Reader) error {
	return fmt.Errorf("tables: %w: use a newer one", ErrNewerSnapshot)
}

func TestNewerSnapshotEndsTheMember(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		app   StateMachine
		level uint32
	}{
		"of the cluster": {new(listMachine), firstLevel + 1},
		"of the tables":  {pickyMachine{new(listMachine)}, firstLevel},
	} {
		t.Run(name, func(t *testing.T) {
			var failed error
			m := newMachine(tc.app, "n1-1", 0, func(err error) { failed = err })
			err := m.Restore(io.NopCloser(bytes.NewReader(snapshotOf(t, state{cluster: "u", level: tc.level}))))
			if err == nil || failed == nil || m.isBroken() == nil {
				t.Errorf("%v, failed %v, broken %v", err, failed, m.isBroken())
			}
		})
	}
}
