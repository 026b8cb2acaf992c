package controller

import (
	"context"
	"slices"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/masters"
)

// After the peers' volumes were set back, brokers can be in later epochs than their record, which then follows them.

// masterSearch is how long the leader waits for the real master to register, once its own has turned out to be a slave.
const masterSearch = 35 * time.Second

// Follow makes the sender of a registration the master of its record; see [ElectedElsewhere].
func (h *Handlers) Follow(ctx context.Context, f *RoleFacts) {
	sender, _ := memberAt(f.record, f.Addr)
	h.follow(ctx, f.record, sender.ID, int32(f.DataVersion.StateVersion))
}

func memberAt(record *masters.Record, addr string) (m masters.GroupMember, found bool) {
	if at := slices.IndexFunc(record.Members, func(m masters.GroupMember) bool { return m.Addr == addr }); at >= 0 {
		return record.Members[at], true
	}
	return m, false
}

// follow ignores errors: each peer of the broker tries the same, and the broker repeats its request.
func (h *Handlers) follow(ctx context.Context, record *masters.Record, master int64, epoch int32) {
	_ = h.propose(ctx, record.Name, followOf(record, master, epoch), func(*masters.Record) bool { return true })
}

func followOf(record *masters.Record, master int64, epoch int32) masters.Follow {
	return masters.Follow{Master: master, MasterEpoch: epoch, SyncEpoch: firstEpoch(time.Now()), BasedOn: record.SyncEpoch}
}

// epochAsSlave returns the epoch in which the master of a record has registered as a slave, or 0 if the record explains its registration.
func epochAsSlave(state *fsm.State, record *masters.Record) int32 {
	l := state.Registered(record.Cluster, record.Name, record.MasterAddr())
	if l == nil || l.ID == 0 || record.IsInSwitchover() || l.DataVersion.StateVersion < int64(record.MasterEpoch) {
		return 0
	}
	return int32(min(l.DataVersion.StateVersion, masters.MaxForeignEpoch))
}

// forgetMaster lets the broker with the longest log become master, because the real one has not shown up. A broker that is
// missing could have a longer one.
func (t *electorTerm) forgetMaster(ctx context.Context, record *masters.Record, epoch int32) {
	known := queryAll(ctx, t.node, []string{record.Name})[0]
	if wait := newElection(t.heartbeats.factsOf(record, known, anyBroker)).waitForRealMaster(); wait != nil {
		t.logWait(record.Name, wait)
		return
	}
	t.fail("the elected master is still running as a slave", "broker", record.Name, "master", record.MasterAddr())
	command := fsm.ChangeMasterRecord(record.Name, followOf(record, 0, epoch)).Encode(t.node.FeatureLevel())
	_, _ = t.node.ProposeInTerm(ctx, t.term, command) // the next scan tries again
}
