package register

import (
	"context"
	"maps"
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/nameserver/controller"
)

// roleChangeLimit is how long an elected master may keep registering as a slave. Brokers poll their role every 5 s.
const roleChangeLimit = 15 * time.Second

// remainsSlave reports whether a registration only appears to predate its sender's election. A broker also sends an old
// epoch if it was restarted without this controller, or if its role change has failed. The tables show neither.
func (h *Handlers) remainsSlave(ctx context.Context, reg *fsm.Registration) bool {
	state := h.State()
	if !state.IsLateSlave(reg) {
		return false
	}
	if time.Since(h.lateSlaves.firstSeen(state, reg.Broker, reg.Addr)) > roleChangeLimit {
		return true
	}
	return h.elections.EpochOf(ctx, controller.Registrant{Broker: reg.Broker, Addr: reg.Addr}, h.IsCopy()) == 0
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

// firstSeen returns the time of the first call for a broker since the last election. Its group must have an
// election record.
func (l *lateRoles) firstSeen(state *fsm.State, group, addr string) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	current := lateRole{group, addr, state.ElectionGroup(group).MasterEpoch}
	if at, found := l.first[current]; found {
		return at
	}
	if l.first == nil {
		l.first = make(map[lateRole]time.Time)
	}
	maps.DeleteFunc(l.first, func(e lateRole, _ time.Time) bool {
		set := state.ElectionGroup(e.group)
		return set == nil || set.MasterEpoch != e.epoch
	})
	l.first[current] = time.Now()
	return l.first[current]
}
