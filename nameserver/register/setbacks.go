package register

import (
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/nameserver/controller"
	"namesrv/nameserver/interval"
	"namesrv/remoting"
)

const maxSetbacks = 100

// Setback describes a running broker that keeps being refused its ID, or else told no master although one is routed.
type Setback struct {
	Broker, Addr string
	ID           int64
	IsRefused    bool
}

// setbacks remembers the brokers whose latest registrations had the same setback.
type setbacks struct {
	mu    sync.Mutex // guards byKey
	byKey map[string]streak
}

type streak struct {
	Setback
	first, last time.Time
	conn        *remoting.Conn
}

// note records the outcome of a registration.
func (s *setbacks) note(r *registration, isRefused, lacksMaster bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := r.who.key()
	before := s.byKey[key]
	delete(s.byKey, key)
	if !isRefused && !lacksMaster || len(s.byKey) >= maxSetbacks {
		return
	}
	broker, addr := fsm.SplitKey(key) // the request's own strings would keep it in memory
	next := streak{Setback{broker, addr, r.who.id, isRefused}, time.Now(), time.Now(), r.from}
	if before.Setback == next.Setback {
		next.first = before.first
	}
	s.byKey[key] = next
}

// Setbacks returns those that have outlasted a role change at this peer, and forgets brokers that are gone.
func (h *Handlers) Setbacks() (all []Setback) {
	h.setbacks.mu.Lock()
	defer h.setbacks.mu.Unlock()
	for key, s := range h.setbacks.byKey {
		if !s.conn.IsOpen() || time.Since(s.last) > interval.MaxWait {
			delete(h.setbacks.byKey, key)
		} else if s.last.Sub(s.first) > controller.RoleChangeLimit {
			all = append(all, s.Setback)
		}
	}
	return all
}
