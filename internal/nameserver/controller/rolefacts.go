package controller

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/nameserver/store"
)

// RoleFacts is what role.go knows about a registration. Only anywhere and failsProbe query other peers.
type RoleFacts struct {
	*fsm.Registration
	isIsolated bool              // the peer works on its overlay of the tables
	record     *masters.Record   // master record; nil if the controller is off or does not know the group
	tables     func() *fsm.State // the tables that will apply the registration
	stored     func() *fsm.State // the replicated tables, even at an isolated peer

	h          *Handlers
	anywhere   func() map[int64]BrokerStatus // what all voters know from heartbeats
	failsProbe func(*fsm.RegisteredBroker) bool
}

// FactsOf returns the facts about a registration with a store. Only [DecideRole] needs more than its header.
func (h *Handlers) FactsOf(ctx context.Context, s *store.Store, r *fsm.Registration) *RoleFacts {
	f := &RoleFacts{Registration: r, isIsolated: s.IsOverlay(), tables: s.State, stored: h.Store.State, h: h}
	if state := f.stored(); state.Settings().EnableControllerInNamesrv {
		f.record = state.MasterRecord(r.Broker)
	}
	f.anywhere = sync.OnceValue(func() map[int64]BrokerStatus { return queryAll(ctx, h.Raft, []string{r.Broker})[0] })
	f.failsProbe = func(l *fsm.RegisteredBroker) bool {
		return liveness.ProbeEverywhere(ctx, h.Raft, []string{fsm.Key(l.Cluster, l.Broker, l.Addr)})[0] == brokerclient.Absent
	}
	return f
}

func (f *RoleFacts) hasElected() bool             { return f.record != nil && f.record.Master != 0 }
func (f *RoleFacts) isMember(addr string) bool    { return f.record != nil && f.record.HasVerified(addr) }
func (f *RoleFacts) here() map[int64]BrokerStatus { return f.h.Heartbeats.of(f.record) }
func (f *RoleFacts) hasLiveMaster() bool          { return f.h.Heartbeats.hasMaster(f.record, f.anywhere()) }
func (f *RoleFacts) hasExited(id int64) bool      { return f.h.Heartbeats.hasExited(f.Broker, id) }
func (f *RoleFacts) hasHeartbeats(addr string) bool {
	return f.isMember(addr) && f.status(f.here(), addr).Alive
}

// hasHeartbeatsAnywhere is like hasHeartbeats, but also asks the other voters, because controllerAddr may not list this peer.
func (f *RoleFacts) hasHeartbeatsAnywhere(addr string) bool {
	return f.isMember(addr) && (f.hasHeartbeats(addr) || f.status(f.anywhere(), addr).Alive)
}

func (f *RoleFacts) timeAsLateSlave() time.Duration  { return f.h.lateSlaves.since(f) }
func (f *RoleFacts) timeAsLateMaster() time.Duration { return f.h.lateMasters.since(f) }

// wasSetBack reports whether the brokers were beyond their record before this peer heard from a member.
func (f *RoleFacts) wasSetBack(id int64) bool {
	return epochAsSlave(f.stored(), f.record) != 0 || f.h.Heartbeats.beganAbove(memberKey{f.Broker, id}, f.record.MasterEpoch)
}

// status returns the status of the live member at an address, or the zero value.
func (f *RoleFacts) status(known map[int64]BrokerStatus, addr string) BrokerStatus {
	for _, m := range f.record.Members {
		if m.Addr == addr && known[m.ID].Alive {
			return known[m.ID]
		}
	}
	return BrokerStatus{}
}

// hasRouted reports whether any registered broker of the group satisfies a condition.
func (f *RoleFacts) hasRouted(satisfies func(*fsm.RegisteredBroker) bool) bool {
	state := f.tables()
	g := state.BrokerGroup(f.Broker)
	return g != nil && slices.ContainsFunc(slices.Collect(state.RegisteredBrokersOf(g)), satisfies)
}

// lateRole identifies a broker and an election that it has missed.
type lateRole struct {
	group, addr string
	epoch       int32
}

// lateRoles records when a broker first registered with this peer in the role that it had before an election.
type lateRoles struct {
	mu    sync.Mutex // guards first
	first map[lateRole]time.Time
}

// since returns the time since the first call for a broker after the last election.
func (l *lateRoles) since(f *RoleFacts) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	current := lateRole{f.Broker, f.Addr, f.record.MasterEpoch}
	if at, found := l.first[current]; found {
		return time.Since(at)
	}
	if l.first == nil {
		l.first = make(map[lateRole]time.Time)
	}
	maps.DeleteFunc(l.first, func(e lateRole, _ time.Time) bool {
		record := f.stored().MasterRecord(e.group)
		return record == nil || record.MasterEpoch != e.epoch
	})
	l.first[current] = time.Now()
	return 0
}
