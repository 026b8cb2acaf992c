package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

// drawMasterChange returns a random change of the controller's record of a broker group. Most changes contain the
// present epochs of the record.
func drawMasterChange(t *rapid.T, s *State, level uint32) step {
	name := drawBroker.Draw(t, "broker")
	record := s.MasterRecord(name)
	if record == nil {
		record = &masters.Record{}
	}
	id, old := rapid.Int64Range(1, 3).Draw(t, "id"), rapid.SampledFrom([]int32{0, 0, 0, 1}).Draw(t, "old")
	member := masters.GroupMember{ID: id, Addr: drawAddr.Draw(t, "addr"), CheckCode: drawText.Draw(t, "code")}
	changes := []masters.Change{
		masters.Claim{Cluster: drawCluster.Draw(t, "cluster"), Member: member},
		masters.Join{Cluster: drawCluster.Draw(t, "cluster"), ID: id, Addr: member.Addr, MasterEpoch: old, FirstEpoch: old, Same: old == 0},
		masters.Sync{Master: record.Master, MasterEpoch: record.MasterEpoch, SyncEpoch: record.SyncEpoch - old, InSync: []int64{id, record.Master}},
		masters.Elect{Winner: id, MasterEpoch: record.MasterEpoch - old, SyncEpoch: record.SyncEpoch},
		masters.Clean{IDs: []int64{id}},
		masters.Clean{},
		masters.Clean{SyncEpoch: new(int32(id))},
	}
	if rulesOf(level, level).recordsGroupHistory && record.Master != 0 {
		changes = append(changes, masters.Restart{MasterEpoch: record.MasterEpoch - old}, nil) // nil stands for progress
	}
	change := rapid.SampledFrom(changes).Draw(t, "change")
	if change == nil {
		progress := masters.Progress{SyncEpoch: record.SyncEpoch - old, Had: masters.Offsets{id: 10 * id}}
		command := RecordProgress(map[string]masters.Progress{name: progress})
		return step{command: command, history: true, model: succeed(func(m *model) {
			m.MasterRecords[name] = m.MasterRecords[name].WithProgress(progress)
		})}
	}
	_, isRestart := change.(masters.Restart)
	return step{command: ChangeMasterRecord(name, change), history: isRestart,
		model: func(m *model, _ uint64) protocol.Code { return m.changeReplicas(name, change) }}
}

func (m *model) elected(broker string) *masters.Record {
	if record := m.MasterRecords[broker]; m.Settings.EnableControllerInNamesrv && record != nil && record.Master != 0 {
		return record
	}
	return nil
}

func (m *model) isOldMaster(r *Registration, g *modelGroup) bool {
	record, others := m.elected(r.Broker), 0
	for _, addr := range g.Addrs {
		if addr != r.Addr {
			others++
		}
	}
	return record != nil && (record.HasVerified(r.Addr) || record.HasVerified(g.Addrs[0])) && others > 0 && r.ID == 0 && r.Addr != record.MasterAddr() &&
		r.DataVersion.StateVersion > 0 && r.DataVersion.StateVersion <= int64(record.MasterEpoch)
}

func (m *model) changeReplicas(name string, change masters.Change) protocol.Code {
	before := m.MasterRecords[name]
	next, err := change.Apply(name, before, masters.Rules{FirstEpoch: m.FirstEpoch, Unclean: m.Settings.EnableElectUncleanMaster})
	if refusal, ok := errors.AsType[*masters.Refusal](err); ok {
		return refusal.Code
	}
	if next == nil {
		m.FirstEpoch = max(m.FirstEpoch, before.MasterEpoch, before.SyncEpoch)
		delete(m.MasterRecords, name)
		return protocol.Success
	}
	m.MasterRecords[name] = next
	if g := m.Groups[name]; g != nil && isElection(change) {
		m.changeMaster(g, name, next.MasterAddr())
	}
	return protocol.Success
}

func isElection(change masters.Change) bool {
	_, ok := change.(masters.Elect)
	return ok
}

// changeMaster changes the routes of the model after an election. It removes the old master from the broker group, and
// gives the new master the broker id 0.
func (m *model) changeMaster(g *modelGroup, name, addr string) {
	if len(g.Addrs) > 1 && g.Addrs[0] != addr && m.MasterRecords[name].HasVerified(g.Addrs[0]) {
		for key, l := range m.Registered {
			if key.Broker == name && l.ID == 0 && l.DataVersion.StateVersion != 0 {
				m.remove(key)
			}
		}
	}
	if slices.Min(slices.Collect(maps.Keys(g.Addrs))) <= 0 {
		return
	}
	for key, l := range m.Registered {
		if key.Broker == name && key.Addr == addr && l.DataVersion.StateVersion != 0 {
			delete(g.Addrs, l.ID)
			l.ID, g.Addrs[0] = 0, addr
			m.Registered[key] = l
		}
	}
}

// newElectedGroup returns a state machine with the broker group x, in which the broker at A was elected in epoch 1, and
// then the one at B in epoch 2. The broker at A has not noticed the second election.
func newElectedGroup(t *testing.T) *world {
	w := newWorld(t)
	w.set("enableControllerInNamesrv", "true")
	for i, addr := range []string{"A", "B"} {
		w.change("x", masters.Claim{Cluster: "c", Member: masters.GroupMember{ID: int64(i) + 1, Addr: addr, CheckCode: addr}})
	}
	w.change("x", masters.Elect{Winner: 1})
	w.register(reg("x", 0, "A", version(1, 1, 1)))
	w.register(reg("x", 2, "B", version(1, 1, 1)))
	w.change("x", masters.Sync{Master: 1, MasterEpoch: 1, SyncEpoch: 1, InSync: []int64{1, 2}})
	w.change("x", masters.Elect{Winner: 2, MasterEpoch: 1, SyncEpoch: 2})
	return w
}

func (w *world) change(broker string, change masters.Change) {
	w.t.Helper()
	if r := w.apply(ChangeMasterRecord(broker, change)); r.Code != protocol.Success || !r.Changed {
		w.t.Fatalf("%+v: %+v", change, r)
	}
}

// TestElectionChangesRoutes promises that an election replaces the old master by the new one in the routes, and that the
// old master cannot register as master again.
func TestElectionChangesRoutes(t *testing.T) {
	w := newElectedGroup(t)
	if got := w.members("x"); got != "0=B" {
		t.Errorf("after the election: %s", got)
	}
	w.register(reg("x", 0, "A", version(1, 1, 1)))
	if got := w.members("x"); got != "0=B" {
		t.Errorf("the old master is back: %s", got)
	}
	w.register(reg("x", 0, "C", version(2, 1, 1)))
	if got := w.members("x"); got != "0=B" {
		t.Errorf("a broker that was not elected is master: %s", got)
	}
	w.register(reg("x", 1, "A", version(2, 1, 1)))
	if addr, ha, ok := w.state().Master("c", "x", "A", 1); addr != "B" || ha != "ha-B" || !ok {
		t.Errorf("a slave copies from %q %q, not from the new master", addr, ha)
	}
	if _, _, ok := w.state().Master("c", "x", "B", 2); ok {
		t.Error("the new master is told to copy from itself")
	}
	w.register(reg("x", 0, "B", version(2, 1, 1)))
	if got := w.members("x"); got != "0=B 1=A" {
		t.Errorf("in the end: %s", got)
	}
}

// TestMasterWithoutController promises that an election does not remove a master that uses no controller from the
// routes.
func TestMasterWithoutController(t *testing.T) {
	w := newWorld(t)
	w.set("enableControllerInNamesrv", "true")
	w.register(reg("x", 0, "A", version(0, 1, 1)))
	w.register(reg("x", 1, "B", version(0, 1, 1)))
	w.register(reg("x", 5, "C", version(1, 1, 1)))
	w.change("x", masters.Claim{Cluster: "c", Member: masters.GroupMember{ID: 1, Addr: "C"}})
	w.change("x", masters.Elect{Winner: 1})
	if addr, _, _ := w.state().Master("c", "x", "B", 1); addr != "A" || w.members("x") != "0=A 1=B 5=C" {
		t.Errorf("the slave copies from %s, registered are %s", addr, w.members("x"))
	}
}

// TestLastAddressStays promises that an election does not remove the only address of a group, because its topics would
// disappear with it.
func TestLastAddressStays(t *testing.T) {
	w := newElectedGroup(t)
	w.apply(RemoveBrokers([]Removal{w.removal(reg("x", 2, "B"))}))
	w.register(reg("x", 0, "A", version(1, 1, 1)))
	if got := w.members("x"); got != "0=A" {
		t.Errorf("the only address is missing: %q", got)
	}
}

// TestOtherController promises that a group can still fail over after another controller has elected a master.
func TestOtherController(t *testing.T) {
	w := newElectedGroup(t)
	w.change("x", masters.Sync{Master: 2, MasterEpoch: 2, SyncEpoch: 3, InSync: []int64{1, 2}})
	w.register(reg("x", 0, "A", version(9, 1, 1)))
	if record := w.state().MasterRecord("x"); record.Master != 1 || record.MasterEpoch != 9 || record.SyncEpoch != 5 || !cmp.Equal(record.InSync, []int64{1}) {
		t.Errorf("%+v", record)
	}
}

// TestOtherControllerCannotElectALaggingBroker promises that the tables check this rule themselves. A client can join the
// group after a peer has checked its registration, and before the registration is logged.
func TestOtherControllerCannotElectALaggingBroker(t *testing.T) {
	w := newElectedGroup(t)
	w.register(reg("x", 0, "A", version(9, 1, 1)))
	if record := w.state().MasterRecord("x"); record.Master != 2 {
		t.Errorf("%+v", record)
	}
}

// TestControllerOff promises that an elected master does not influence registrations while the controller is off.
func TestControllerOff(t *testing.T) {
	w := newElectedGroup(t)
	w.set("enableControllerInNamesrv", "false")
	w.register(reg("x", 0, "A", version(1, 1, 1)))
	if got := w.members("x"); got != "0=A" {
		t.Errorf("%s", got)
	}
}

// TestReplicasInSnapshots promises that snapshots contain the elected masters, and that a restored backup does not change them.
func TestReplicasInSnapshots(t *testing.T) {
	w := newElectedGroup(t)
	w.change("y", masters.Claim{Cluster: "c", Member: masters.GroupMember{ID: 1, Addr: "Y"}})
	w.change("y", masters.Elect{Winner: 1})
	w.change("y", masters.Clean{})
	backup := must(NewRestore(w.state()))
	f := New()
	if err := f.RestoreSnapshot(reader(w.snapshot())); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(modelOf(w.state()), modelOf(f.State())); diff != "" {
		t.Error(diff)
	}
	w.change("x", masters.Sync{Master: 2, MasterEpoch: 2, SyncEpoch: 3, InSync: []int64{1, 2}})
	w.apply(backup.Proposal(""))
	if record := w.state().MasterRecord("x"); record.SyncEpoch != 4 || w.state().ElectionRules().FirstEpoch != 1 {
		t.Errorf("a backup has changed the epochs: %+v", record)
	}
}

// TestReplicasAreLimited promises that clients cannot fill the memory with controller records of new broker groups.
// When the limit is reached, existing groups can still elect a master, and their brokers can still change to longer
// addresses.
func TestReplicasAreLimited(t *testing.T) {
	w := newElectedGroup(t)
	long := strings.Repeat("a", 1000)
	claim := func(name, text string) bool {
		return w.apply(ChangeMasterRecord(name, masters.Claim{Cluster: text, Member: masters.GroupMember{ID: 1, Addr: text, CheckCode: text}})).Code == protocol.Success
	}
	for i := range maxMasterRecordBytes / 2500 {
		if !claim(fmt.Sprint("unused", i), long) || w.state().masterRecords.Bytes() > maxMasterRecordBytes {
			t.Fatalf("claim %d was refused, or the records take %d bytes", i, w.state().masterRecords.Bytes())
		}
	}
	elect := func(name, text string) bool {
		if !claim(name, text) {
			return false
		}
		record := w.state().MasterRecord(name)
		w.change(name, masters.Elect{Winner: 1, MasterEpoch: record.MasterEpoch, SyncEpoch: record.SyncEpoch})
		return true
	}
	accepted := 0
	for elect(fmt.Sprint(accepted), long) {
		if accepted++; accepted > maxMasterRecordBytes/1000 {
			t.Fatal("no limit")
		}
	}
	if accepted < maxMasterRecordBytes/4000 {
		t.Errorf("full after %d groups", accepted)
	}
	w.change("x", masters.Sync{Master: 2, MasterEpoch: 2, SyncEpoch: 3, InSync: []int64{1, 2}})
	w.change("x", masters.Elect{Winner: 1, MasterEpoch: 2, SyncEpoch: 4})
	for short := 0; elect(fmt.Sprint("s", short), ""); short++ {
	}
	for id := range int64(2) {
		w.change("x", masters.Join{Cluster: "c", ID: id + 1, Addr: strings.Repeat("b", 253) + ":10911", Same: true})
	}
}

// TestEpochSurvivesInEmptyTables covers a snapshot that contains nothing but the epoch of a deleted record.
func TestEpochSurvivesInEmptyTables(t *testing.T) {
	f, restored := New(), New()
	claim := masters.Claim{Cluster: "c", Member: masters.GroupMember{ID: 1, Addr: "A"}}
	for i, change := range []masters.Change{claim, masters.Elect{Winner: 1}, masters.Clean{}} {
		f.Apply(uint64(i+1), 0, mustDecode(ChangeMasterRecord("x", change)))
	}
	var snapshot bytes.Buffer
	must(0, f.State().WriteSnapshot(&snapshot, SnapshotOrigin{}))
	must(0, restored.RestoreSnapshot(&snapshot))
	if got := restored.State().ElectionRules().FirstEpoch; got != 1 {
		t.Errorf("the first epoch is %d, want 1", got)
	}
}

// TestPendingHostSurvivesASnapshot promises that a restart does not verify a member of the controller.
func TestPendingHostSurvivesASnapshot(t *testing.T) {
	w, restored := newWorld(t), New()
	w.change("x", masters.Claim{Cluster: "c", Member: masters.GroupMember{ID: 1, Addr: "A", PendingHost: "10.0.0.1"}})
	must(0, restored.RestoreSnapshot(bytes.NewReader(w.snapshot())))
	if restored.State().MasterRecord("x").HasVerified("A") {
		t.Error("the snapshot has lost PendingHost")
	}
}

// TestReportForAnotherAddress promises that a client cannot count as in sync by taking the id of a slave while the
// report of the master is on its way to the log.
func TestReportForAnotherAddress(t *testing.T) {
	w := newElectedGroup(t)
	w.change("x", masters.Join{Cluster: "c", ID: 1, Addr: "C"})
	report := masters.Sync{Master: 2, MasterEpoch: 2, SyncEpoch: 3, InSync: []int64{1, 2}, Addrs: []string{"A", "B"}}
	if r := w.apply(ChangeMasterRecord("x", report)); r.Code != protocol.InvalidReplicas {
		t.Errorf("%+v", r)
	}
}
