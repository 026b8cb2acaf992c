package nameserver

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting/protocol"
)

func filled(t *testing.T) *rig {
	r := newRig(t)
	r.put("NS", "k", "v")
	if _, err := r.raft.Propose(t.Context(), fsm.RegisterBroker(&fsm.Registration{Broker: "b", Addr: "a:1", Cluster: "c"}).Encode(fsm.Level)); err != nil {
		t.Fatal(err)
	}
	return r
}

func (r *rig) put(ns, key, value string) {
	r.t.Helper()
	if err := r.service.PutKV(r.t.Context(), ns, key, value); err != nil {
		r.t.Fatal(err)
	}
}

func saved(t *testing.T, r *rig) []byte {
	t.Helper()
	var backup bytes.Buffer
	index, err := r.service.Save(t.Context(), fsm.SnapshotOrigin{Cluster: "u-1"}, &backup)
	if err != nil || index < 2 {
		t.Fatalf("index %d, %v", index, err)
	}
	if _, from, err := fsm.ReadBackup(backup.Bytes(), math.MaxInt64); err != nil || from != (fsm.SnapshotOrigin{Cluster: "u-1", Index: index}) {
		t.Fatalf("%+v, %v", from, err)
	}
	return backup.Bytes()
}

func TestSaveAndRestore(t *testing.T) {
	t.Parallel()
	old := filled(t)
	if err := old.service.SetSettings(t.Context(), map[string]string{"orderMessageEnable": "true"}); err != nil {
		t.Fatal(err)
	}
	backup := saved(t, old)
	r := newRig(t)
	r.put("other", "x", "y")
	for range 2 { // a restore can be repeated
		if restored, err := r.service.Restore(t.Context(), backup); err != nil || restored != (RestoreResult{Addresses: 1}) {
			t.Fatalf("%+v, %v", restored, err)
		}
	}
	all, err := r.service.AllKV(t.Context())
	if diff := cmp.Diff(map[string]map[string]string{"NS": {"k": "v"}}, all); err != nil || diff != "" {
		t.Errorf("%v %s", err, diff)
	}
	if r.tables.State().BrokerGroup("b") == nil || !r.tables.State().Settings().OrderMessageEnable {
		t.Error("the broker or the setting is missing")
	}
}

// TestRestoreOfAKVTableThatIsTooLargeForTheLog promises that a KV table that does not fit into one log entry is
// restored key by key. If the restore is interrupted, the error must not say that nothing was changed.
func TestRestoreOfAKVTableThatIsTooLargeForTheLog(t *testing.T) {
	old := filled(t)
	for i := range 50 {
		value := make([]byte, 100_000)
		rand.Read(value)
		old.put("large", fmt.Sprint(i), base64.StdEncoding.EncodeToString(value))
	}
	backup := saved(t, old)
	r := newRig(t)
	r.put("NS", "k", "other")
	r.raft.set(func(g *fakeRaft) { g.most = 10 })
	if _, err := r.service.Restore(t.Context(), backup); !errors.Is(err, cluster.ErrUnknownOutcome) || errors.Is(err, cluster.ErrNoLeader) {
		t.Errorf("interrupted: %v", err)
	}
	r.raft.set(func(g *fakeRaft) { g.most = 0 })
	if restored, err := r.service.Restore(t.Context(), backup); err != nil || restored.Addresses != 1 {
		t.Errorf("%+v, %v", restored, err)
	}
	want, err := old.tables.State().Digest()
	if err != nil {
		t.Fatal(err)
	}
	if got, err := r.tables.State().Digest(); err != nil || got != want {
		t.Errorf("digest %s, %v, want %s", got, err, want)
	}
}

func TestSaveNeedsALeader(t *testing.T) {
	t.Parallel()
	r := filled(t)
	r.raft.set(func(g *fakeRaft) { g.confirm = cluster.ErrNoLeader })
	if _, err := r.service.Save(t.Context(), fsm.SnapshotOrigin{}, io.Discard); !errors.Is(err, cluster.ErrNoLeader) {
		t.Errorf("%v: a backup of what may be old", err)
	}
	if _, err := r.service.AllKV(t.Context()); !errors.Is(err, cluster.ErrNoLeader) {
		t.Errorf("%v: an export of what may be old", err)
	}
}

func TestRestoreOfGarbageChangesNothing(t *testing.T) {
	t.Parallel()
	good := saved(t, filled(t))
	r := filled(t)
	before := r.raft.entries()
	for name, raw := range map[string][]byte{"empty": nil, "cut": good[:len(good)/2], "json": []byte("{}")} {
		if _, err := r.service.Restore(t.Context(), raw); !errors.Is(err, store.ErrRefused) {
			t.Errorf("%s: %v, want store.ErrRefused", name, err)
		}
	}
	if r.raft.entries() != before {
		t.Error("something was logged")
	}
}

// TestRestoreWithoutAResponse covers a call of Restore after which it is unknown whether the Raft cluster has applied
// the backup. Restore must then compare the tables with the backup. It succeeds if they are equal, and otherwise
// returns cluster.ErrUnknownOutcome.
func TestRestoreWithoutAResponse(t *testing.T) {
	t.Parallel()
	backup := saved(t, filled(t))
	for applied, want := range map[bool]error{true: nil, false: cluster.ErrUnknownOutcome} {
		r := newRig(t)
		r.raft.set(func(g *fakeRaft) { g.propose, g.apply = cluster.ErrUnknownOutcome, applied })
		if _, err := r.service.Restore(t.Context(), backup); !errors.Is(err, want) {
			t.Errorf("applied %v: %v, want %v", applied, err, want)
		}
	}
}

func TestRestoreAboveTheLimitIsRefused(t *testing.T) {
	old := filled(t)
	old.put("large", "k", strings.Repeat("v", 2<<20))
	backup := saved(t, old)
	r := newRig(t)
	if err := r.service.SetSettings(t.Context(), map[string]string{"maxTableBytes": "1048576"}); err != nil {
		t.Fatal(err)
	}
	if _, err := r.service.Restore(t.Context(), backup); !errors.Is(err, store.ErrRefused) || !strings.Contains(err.Error(), "raise maxTableBytes") {
		t.Errorf("%v", err)
	}
}

// TestRefusedChangesFail promises that a change returns an error if the replicated tables are full.
func TestRefusedChangesFail(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	if err := r.service.SetSettings(t.Context(), map[string]string{"maxTableBytes": "1048576"}); err != nil {
		t.Fatal(err)
	}
	value := strings.Repeat("v", 1<<20)
	c.want(protocol.SystemError, protocol.PutKVConfig, fields{"namespace": "large", "key": "k", "value": value})
	if err := r.service.PutKV(t.Context(), "large", "k", value); !errors.Is(err, store.ErrRefused) || !strings.Contains(err.Error(), "raise maxTableBytes") {
		t.Errorf("a value that does not fit: %v", err)
	}
}

func TestSettingsForAPerson(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	list, err := r.service.Settings(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	shared := map[string]bool{}
	for _, s := range list {
		shared[s.Name] = s.Shared
	}
	if own, ok := shared["scanNotActiveBrokerInterval"]; !ok || own || !shared["orderMessageEnable"] {
		t.Errorf("settings: %v", shared)
	}
	for change, want := range map[string]string{
		"orderMessageEnabled=true": "there is no setting", "orderMessageEnable=yes": "neither true nor false",
		"scanNotActiveBrokerInterval=many": "not a whole number", "scanNotActiveBrokerInterval=0": "must be from", "dataDir=/tmp": "cannot be changed while", "kvConfigPath=/x": "cannot be changed while",
	} {
		name, value, _ := strings.Cut(change, "=")
		if err := r.service.SetSettings(t.Context(), map[string]string{name: value}); !errors.Is(err, store.ErrRefused) || !strings.Contains(err.Error(), want) || strings.Count(err.Error(), "refused") != 1 {
			t.Errorf("%s: %v, want a refusal that says %q", change, err, want)
		}
	}
	if err := r.service.SetSettings(t.Context(), map[string]string{"orderMessageEnable": "true"}); err != nil || !r.tables.State().Settings().OrderMessageEnable {
		t.Errorf("%v", err)
	}
}

func TestHistorySaysWhatARestoreChanged(t *testing.T) {
	t.Parallel()
	r := filled(t)
	backup := saved(t, r)
	r.put("newer", "k", "v")
	if _, err := r.service.Drain(t.Context(), "b"); err != nil {
		t.Fatal(err)
	}
	if _, err := r.service.Restore(t.Context(), backup); err != nil {
		t.Fatal(err)
	}
	events := r.service.Tables.State().History().All()
	if drain := events[len(events)-2]; drain.BrokerCluster != "c" {
		t.Errorf("the drain was not proposed at the level of the cluster: %+v", drain)
	}
	want := "0 topics and 1 broker → 0 topics and 1 broker; ended 1 drain: b; dropped 1 KV namespace: newer; lost 1 KV key: newer/k"
	if got := events[len(events)-1].Detail; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestRestoreKeepsTheControllerOn(t *testing.T) {
	t.Parallel()
	backup := saved(t, filled(t)) // the controller is off
	for name, tc := range map[string]struct{ isOn, hasGroup, staysOn bool }{
		"in use":       {true, true, true},
		"unused":       {true, false, false},
		"switched off": {false, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			commands := []fsm.Proposal{fsm.ChangeSettings(map[string]string{"enableControllerInNamesrv": fmt.Sprint(tc.isOn)})}
			if tc.hasGroup {
				commands = append(commands, fsm.ChangeMasterRecord("g", masters.Claim{Cluster: "c", Member: masters.GroupMember{ID: 1}}))
			}
			for _, command := range commands {
				if _, err := r.raft.Propose(t.Context(), command.Encode(fsm.Level)); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := r.service.Restore(t.Context(), backup); err != nil {
				t.Fatal(err)
			}
			state := r.tables.State()
			if isOn := state.Settings().EnableControllerInNamesrv; isOn != tc.staysOn || state.BrokerGroup("b") == nil {
				t.Errorf("controller on: %v, restored broker: %v", isOn, state.BrokerGroup("b"))
			}
		})
	}
}
