package register

import (
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/internal/nameserver/controller"
	"namesrv/internal/nameserver/reginterval"
	"namesrv/remoting"
)

const maxRepeatedRefusals = 100

// RepeatedRefusal describes a running broker that keeps being refused its ID, or else told no master although one is routed.
type RepeatedRefusal struct {
	Broker, Addr string
	ID           int64
	IsRefused    bool
}

// repeatedRefusals remembers the brokers whose latest registrations had the same refusal.
type repeatedRefusals struct {
	mu    sync.Mutex // guards byKey
	byKey map[string]refusalStreak
}

type refusalStreak struct {
	RepeatedRefusal
	first, last time.Time
	conn        *remoting.Conn
}

// note records the outcome of a registration.
func (s *repeatedRefusals) note(r *registration, isRefused, lacksMaster bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := r.who.key()
	before := s.byKey[key]
	delete(s.byKey, key)
	if !isRefused && !lacksMaster || len(s.byKey) >= maxRepeatedRefusals {
		return
	}
	broker, addr := fsm.SplitKey(key) // the request's own strings would keep it in memory
	next := refusalStreak{RepeatedRefusal{broker, addr, r.who.id, isRefused}, time.Now(), time.Now(), r.from}
	if before.RepeatedRefusal == next.RepeatedRefusal {
		next.first = before.first
	}
	s.byKey[key] = next
}

// RepeatedRefusals returns those that have outlasted a role change at this peer, and forgets brokers that are gone.
func (h *Handlers) RepeatedRefusals() (all []RepeatedRefusal) {
	h.repeatedRefusals.mu.Lock()
	defer h.repeatedRefusals.mu.Unlock()
	for key, s := range h.repeatedRefusals.byKey {
		if !s.conn.IsOpen() || time.Since(s.last) > reginterval.MaxWait {
			delete(h.repeatedRefusals.byKey, key)
		} else if s.last.Sub(s.first) > controller.RoleChangeLimit {
			all = append(all, s.RepeatedRefusal)
		}
	}
	return all
}
