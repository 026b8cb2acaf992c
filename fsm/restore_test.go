package fsm

import (
	"crypto/rand"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/encoding/protowire"
	"pgregory.net/rapid"

	"namesrv/fsm/fsmpb"
	"namesrv/remoting/protocol"
)

// drawRestore returns a command that restores tables which differ from the present ones, with or without the KV table.
func drawRestore(t *rapid.T) step {
	f := New()
	f.Apply(1, 0, mustDecode(Init(map[string]string{"enableTopicList": "false"}, map[string]map[string]string{"saved": {"k": "v"}}, "", nil)))
	f.Apply(2, 0, mustDecode(RegisterBroker(reg("x", 0, "A", filters("f")))))
	f.Apply(3, 0, mustDecode(RegisterBroker(reg("y", 1, "B", cluster("d")))))
	saved, keepKV := f.State(), rapid.Bool().Draw(t, "keep kv")
	return step{
		command: Restore{snapshot: must(compressedSnapshot(saved)), KVLeftOut: keepKV}.Proposal(""),
		restore: true,
		model: func(m *model, index uint64) protocol.Code {
			next := restoredModel(saved, index)
			next.Init, next.MasterRecords, next.FirstEpoch = m.Init, m.MasterRecords, m.FirstEpoch
			if keepKV {
				next.KV = m.KV
			}
			*m = *next
			return protocol.Success
		},
	}
}

// restoredModel returns the expected tables after a restore. Its arguments are the backup and the log index of the
// Restore command.
func restoredModel(saved *State, index uint64) *model {
	m := modelOf(saved)
	for _, g := range m.Groups {
		g.Undeclared, g.Requests = map[string]bool{}, nil
	}
	for key, l := range m.Registered {
		l.LogIndex = index
		m.Registered[key] = l
	}
	return m
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestRestoreReplacesEverything(t *testing.T) {
	saved := newFilledWorld(t)
	r := must(NewRestore(saved.state()))
	if r.RoutesLeftOut || r.KVLeftOut {
		t.Errorf("small tables did not fit: %+v", r)
	}
	w := newWorld(t)
	w.apply(Init(map[string]string{"orderMessageEnable": "true"}, map[string]map[string]string{"before": {"k": "v"}}, "", nil))
	w.register(reg("z", 0, "Z"))
	before := w.state()
	if r := w.apply(r.Proposal("")); r.Code != protocol.Success || !r.Changed || r.Count != saved.state().Counts().Addresses {
		t.Fatalf("%+v", r)
	}
	if diff := cmp.Diff(restoredModel(saved.state(), w.index), modelOf(w.state())); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	now := w.state()
	if now.TopicsRevision() == before.TopicsRevision() || now.RegisteredRevision() == before.RegisteredRevision() || now.Restored() == before.Restored() {
		t.Error("tables changed and kept their version")
	}
	if r := w.apply(RemoveBrokers([]Removal{saved.removal(reg("x", 0, "A"))})); r.Changed {
		t.Error("a removal from before the restore removed a restored address")
	}
	if r := w.apply(r.Proposal("")); r.Code != protocol.Success || now.Restored() == w.state().Restored() {
		t.Errorf("the same restore again: %+v", r)
	}
}

// largeTables returns tables that take much space even when compressed, because of the topic names of broker x
// and, if withKV is set, the KV table. Broker y has lost its write permission.
func largeTables(t *testing.T, withKV bool) *State {
	w := newWorld(t)
	w.apply(Init(map[string]string{"orderMessageEnable": "true"}, map[string]map[string]string{"empty": {}}, "", nil))
	var names []string
	for range 500 {
		names = append(names, rand.Text())
	}
	w.register(reg("x", 0, "A", topics(names...)))
	w.register(reg("y", 0, "B", topics("t1", "t2")))
	w.apply(WipeWrite("y"))
	w.apply(PutKV("n", "small", "v"))
	for i := range 500 {
		if withKV {
			w.apply(PutKV("n", fmt.Sprint(i), rand.Text()))
		}
	}
	return w.state()
}

// TestRestoreWithoutRoutes covers a backup whose topics do not fit into the log entry. The command must still restore
// the settings, the KV table, the brokers, and the topics of brokers that have lost their write permission. All other
// topics return when their broker registers again.
func TestRestoreWithoutRoutes(t *testing.T) {
	saved := largeTables(t, false)
	r := must(newRestore(saved, 4<<10))
	if !r.RoutesLeftOut || r.KVLeftOut {
		t.Fatalf("%+v", r)
	}
	w := newWorld(t)
	w.apply(r.Proposal(""))
	want := saved.Counts()
	want.Topics, want.QueueEntries = 2, 2
	if diff := cmp.Diff(want, w.state().Counts()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if value, _ := w.state().KV("n", "small"); value != "v" || w.state().Settings() != saved.Settings() {
		t.Errorf("value %q, options %+v", value, w.state().Settings())
	}
	if known := w.registrationOf(reg("x", 0, "A")); known.DataVersion == saved.Registered("c", "x", "A").DataVersion {
		t.Error("a broker that asks for its data version would not register its topics")
	}
	w.register(reg("y", 0, "B", topics("t1", "t2")))
	if perm := w.perm("t1", "y"); perm != 4 {
		t.Errorf("permission %d after a registration of the wiped broker", perm)
	}
	if w.register(reg("x", 0, "A", topics("t1", "t3"))); w.perm("t3", "x") != 6 {
		t.Error("the broker did not bring its topics back")
	}
}

// TestRestoreWithoutKV covers a backup whose KV table is too large for one log entry. Its keys are restored one by
// one, and an interrupted restore can be repeated.
func TestRestoreWithoutKV(t *testing.T) {
	saved := largeTables(t, true)
	r := must(newRestore(saved, 4<<10))
	if !r.RoutesLeftOut || !r.KVLeftOut {
		t.Fatalf("%+v", r)
	}
	w := newWorld(t)
	w.apply(PutKV("n", "small", "other"))
	w.apply(PutKV("n", "surplus", "x"))
	for _, steps := range []int{100, math.MaxInt} {
		w.apply(r.Proposal(""))
		if _, kept := w.state().KV("n", "small"); !kept {
			t.Fatal("the KV table is gone before it is restored")
		}
		for command := range w.state().KVCommands(saved) {
			if steps--; steps < 0 {
				break
			}
			w.apply(command)
		}
	}
	if diff := cmp.Diff(modelOf(saved).KV, modelOf(w.state()).KV); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	for range w.state().KVCommands(saved) {
		t.Fatal("a complete restore has more to do")
	}
}

func TestRestoreThatCannotFit(t *testing.T) {
	if _, err := newRestore(largeTables(t, false), 100); err != ErrRestoreTooLarge {
		t.Errorf("%v", err)
	}
}

// TestRestoreOfDamagedTables checks that a Restore command whose snapshot cannot be read is refused before it is logged.
func TestRestoreOfDamagedTables(t *testing.T) {
	meta := &fsmpb.Record{Kind: &fsmpb.Record_Meta{Meta: &fsmpb.Meta{}}}
	meta.GetMeta().ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, 99, protowire.VarintType), 1))
	good := newFilledWorld(t).snapshot()
	for name, tc := range map[string]struct {
		snapshot []byte
		want     string
	}{
		"newer record": {deflate(build(t, meta)), "newer version"},
		"cut":          {deflate(good[:len(good)-3]), "damaged"},
		"not deflated": {good, "damaged"},
		"empty":        {nil, "damaged"},
	} {
		_, err := Decode(propose(&fsmpb.Command{Kind: &fsmpb.Command_Restore{Restore: &fsmpb.Restore{Snapshot: tc.snapshot}}}).Encode(Level))
		if err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %v, want %q", name, err, tc.want)
		}
	}
}
