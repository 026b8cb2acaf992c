package controller

import (
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/elections"
	"namesrv/internal/awake"
	"namesrv/internal/sets"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

const (
	defaultTimeout = 10 * time.Second
	minTimeout     = time.Second // brokers send a heartbeat every second, or more often
	maxTimeout     = 10 * time.Minute

	// stopTime is how long a broker accepts messages after it has unregistered. If another master was elected earlier, these
	// messages would be lost.
	stopTime = 500 * time.Millisecond

	// returnTime is how long this peer waits for a heartbeat of a broker whose connection has ended, if the broker has
	// probably connected again, see Disconnected. For the same time after the death of a broker, this peer ignores
	// heartbeats that another host sends in the broker's name. Otherwise, a client could pretend to be a dead master,
	// and prevent the election of a new one.
	returnTime = 3 * time.Second

	// For firstContactTime after its start, this peer accepts the first heartbeat of a registered broker only from the broker's
	// host. Otherwise, a client could be faster than the broker, and make it seem dead. The time is shorter than defaultTimeout,
	// so that heartbeats from another address still count before the timeout.
	firstContactTime = 7 * time.Second

	// reserveTime is the time after the death of a broker during which no other host can take over its broker id. This
	// protects only brokers that are in sync, which means that they have every acknowledged message. See isForeign and
	// checkMove.
	reserveTime = 30 * time.Second
)

// Tables gives access to the replicated tables.
type Tables interface{ State() *fsm.State }

// Heartbeats records which brokers send heartbeats to this peer. It ignores brokers that the replicated tables do not
// contain, which limits its memory. All times are measured by the field clock.
type Heartbeats struct {
	tables Tables
	clock  *awake.Clock
	wake   chan struct{} // holds an element if Run must check whether brokers are gone
	others chan sender   // heartbeats for Handlers.Run, from brokers that are missing in the tables, have a new address, or had counted as dead

	mu       sync.Mutex // this mutex guards the fields below
	byMember map[member]*heartbeat
	byConn   sets.ByKey[uint64, member] // brokers to which each open connection belongs, see the type heartbeat
	waiting  map[string]int             // number of heartbeats in the channel others, by the host that has sent them
}

// member identifies a broker by its broker name and the id that the controller gave it.
type member struct {
	broker string // broker name; store only strings from the tables here, because a string from a request keeps the request in memory
	id     int64
}

// origin identifies the sender of a request.
type origin struct {
	conn uint64 // id of the connection
	host string // IP address from which the request came, as [protocol.HostOf] returns it
}

// backlog tells whether requests wait unread on a connection. remoting.Conn implements it.
type backlog interface {
	Unread() (ago time.Duration, found bool)
}

func originOf(c *remoting.Conn) origin { return origin{c.ID(), c.Host()} }

// heartbeat contains what this peer has learned about one broker from its requests.
//
// Any client can send requests in the name of a broker. Therefore this peer accepts them only from one host, see
// isForeign. It also regards one connection from this host as the broker's own: the one with the first heartbeat, until
// it ends or is silent for the broker's timeout. Heartbeats over other connections from the host only show that the
// broker is alive. They can come from the broker, if it has connected again, or from another client.
type heartbeat struct {
	sign                   // last heartbeat over the connection of the broker
	origin                 // host and connection of the broker
	used     time.Duration // time of the last request over the connection of the broker
	since    time.Duration // time of the first request from this host
	heard    time.Duration // time of the last request in the name of the broker over any connection
	gone     time.Duration // time from which the broker counts as dead, even if its timeout has not passed; 0 if only the timeout counts
	proven   bool          // a request has confirmed that the broker runs on this host: the host has registered the broker, or the broker's address contains its IP address
	stopping bool          // the broker has unregistered, so further heartbeats over the same connection do not count
	told     bool          // this peer has told the leader that the broker is gone
}

// sign is the content of a heartbeat.
type sign struct {
	backlog  backlog // unread requests behind this heartbeat; nil once the connection has ended
	timeout  time.Duration
	end      protocol.LogEnd
	priority int32 // if several brokers have equally long logs, the one with the lowest number becomes master
}

// NewHeartbeats returns an empty record. The caller must run the method clock.Run in a goroutine, because the clock is
// only correct while this method runs.
func NewHeartbeats(tables Tables, clock *awake.Clock) *Heartbeats {
	return &Heartbeats{tables: tables, clock: clock, wake: make(chan struct{}, 1), others: make(chan sender, maxOthers),
		byMember: make(map[member]*heartbeat), byConn: make(sets.ByKey[uint64, member]), waiting: make(map[string]int)}
}

// alive must be called when a request in the name of a broker has arrived. The broker then counts as alive, unless the
// request comes from a foreign host, see isForeign. The parameter content is nil if the request was not a heartbeat.
// The result is true if the broker had counted as dead until then.
func (h *Heartbeats) alive(from origin, m member, content *sign) (returned bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.isForeignLocked(from.host, m) {
		return false
	}
	b := h.byMember[m]
	if b == nil {
		if n := len(h.byMember); n&(n-1) == 0 { // clean only when the number reaches a power of two, because it takes long
			h.cleanLocked()
		}
		b = &heartbeat{sign: sign{timeout: defaultTimeout}}
		h.byMember[m] = b
	}
	if b.stopping && b.origin == from {
		return false
	}
	b.proven = b.proven && b.host == from.host || isHostOf(from.host, h.tables.State(), m)
	now := h.clock.Now()
	if b.host != from.host {
		b.since = now
	}
	returned = b.heard > 0 && now >= b.goneAt()
	if !h.byConn[b.conn].Has(m) || b.stopping || b.host != from.host || now >= b.used+b.timeout {
		h.byConn.Remove(b.conn, m)
		h.byConn.Add(from.conn, m)
		b.origin, b.backlog = from, nil
	}
	b.heard, b.gone, b.stopping, b.told = now, 0, false, false
	if b.origin == from {
		b.used = now
		if content != nil {
			b.sign = *content
		}
	}
	return returned
}

// isForeign reports whether this peer must ignore requests that a host sends in the name of a broker, because the
// broker runs on another host. At first, the host of a broker is the one that has sent the first request in its name to
// this peer, but see firstContactTime. Another host replaces it in three cases:
//
//   - The address of the broker contains the IP address of the new host.
//   - The broker is alive, and the new host has registered it at the name server, but the old host has not. If both
//     hosts have registered it, the old one stays, because any client can register a broker again.
//   - The broker has been dead for a few seconds (returnTime). By then, another master is elected. If other hosts were
//     accepted earlier, a client could prevent this election with heartbeats in the name of the dead master.
//
// In the third case, other hosts must wait longer (reserveTime) if the dead broker still counts as in sync. It may be
// the only broker that has every acknowledged message. The group then has no master until this broker returns.
//
// Each peer decides for itself, because a broker can connect to each peer from a different IP address.
func (h *Heartbeats) isForeign(host string, m member) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.isForeignLocked(host, m)
}

func (h *Heartbeats) isForeignLocked(host string, m member) bool {
	b := h.byMember[m]
	if b != nil && b.host == host {
		return false
	}
	state := h.tables.State()
	if b == nil {
		return h.clock.Now() < firstContactTime && isRegistered(state, m) && !isHostOf(host, state, m)
	}
	set := state.Replicas(m.broker)
	if set == nil {
		return true
	}
	known, _ := set.Member(m.id)
	deadFor := h.clock.Now() - b.goneAt()
	switch {
	case protocol.IsAt(known.Addr, host):
		return false
	case b.isAlive(h.clock.Now()):
		return b.proven || !isHostOf(host, state, m)
	case set.IsInSync(m.id):
		return deadFor < reserveTime
	}
	return deadFor < returnTime
}

// mayReport reports whether a sender on the given host may say which brokers are in sync, in the name of the master. A
// foreign host never may, see isForeign. If the master has registered from elsewhere, the sender must have sent the
// master's heartbeats for defaultTimeout. Otherwise, a client could pose as the master at a peer that has just
// started.
func (h *Heartbeats) mayReport(host string, set *elections.Set) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	state, master := h.tables.State(), member{set.Name, set.Master}
	if h.isForeignLocked(host, master) {
		return false
	}
	if state.Live(set.Cluster, set.Name, set.MasterAddr()) == nil || isHostOf(host, state, master) {
		return true
	}
	b := h.byMember[master]
	return b != nil && b.host == host && h.clock.Now()-b.since >= defaultTimeout
}

// isHostOf reports whether a broker runs on a host, as far as the replicated tables show it: the address of the broker
// contains the IP address of the host, or the host has registered the broker at the name server.
func isHostOf(host string, state *fsm.State, m member) bool {
	set := state.Replicas(m.broker)
	known, found := set.Member(m.id)
	if !found {
		return false
	}
	live := state.Live(set.Cluster, set.Name, known.Addr)
	return protocol.IsAt(known.Addr, host) || live != nil && live.Host == host
}

// isRegistered reports whether a member is in the routes.
func isRegistered(state *fsm.State, m member) bool {
	set := state.Replicas(m.broker)
	known, found := set.Member(m.id)
	return found && state.Live(set.Cluster, set.Name, known.Addr) != nil
}

// hostOf returns the host from which this peer gets the heartbeats of a broker, or "" if it has got none.
func (h *Heartbeats) hostOf(m member) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	if b := h.byMember[m]; b != nil {
		return b.host
	}
	return ""
}

// isReserved reports whether a broker has been dead for less than reserveTime. It may then still return, so no other
// host can take over its broker id yet. If this peer has never received a heartbeat of the broker, the time counts from
// the start of this peer.
func (h *Heartbeats) isReserved(m member) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	end := time.Duration(0)
	if b := h.byMember[m]; b != nil {
		end = b.goneAt()
	}
	return h.clock.Now() < end+reserveTime
}

// Clean removes brokers that the tables no longer contain. It does nothing while there are only few brokers.
func (h *Heartbeats) Clean() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.cleanLocked()
}

func (h *Heartbeats) cleanLocked() {
	if len(h.byMember) < 1000 {
		return
	}
	state := h.tables.State()
	for m, b := range h.byMember {
		if !isMember(state, m) {
			h.byConn.Remove(b.conn, m)
			delete(h.byMember, m)
		}
	}
}

// Compact replaces the stored broker names by those in the present tables, so that the memory of older tables can be freed.
// It also removes brokers that the tables no longer contain.
func (h *Heartbeats) Compact() {
	h.mu.Lock()
	defer h.mu.Unlock()
	state, byMember, byConn := h.tables.State(), h.byMember, h.byConn
	h.byMember, h.byConn = make(map[member]*heartbeat), make(sets.ByKey[uint64, member])
	for m, b := range byMember {
		if !isMember(state, m) {
			continue
		}
		m.broker = state.Replicas(m.broker).Name
		if h.byMember[m] = b; byConn[b.conn].Has(m) {
			h.byConn.Add(b.conn, m)
		}
	}
}

func isMember(state *fsm.State, m member) bool {
	set := state.Replicas(m.broker)
	if set == nil {
		return false
	}
	_, found := set.Member(m.id)
	return found
}

// Disconnected must be called when a connection has ended. A broker that has closed its connection counts as dead at
// once, with two exceptions: this peer has received a newer request of the broker over another connection, or the
// broker was waiting for an answer when it closed the connection. In these cases, the broker counts as dead only if it
// sends no other heartbeat within returnTime.
func (h *Heartbeats) Disconnected(conn uint64, kind remoting.EventKind) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := max(h.clock.Now(), 1)
	for m := range h.byConn[conn].All() {
		b := h.byMember[m]
		b.backlog = nil
		switch {
		case kind == remoting.Abandoned, kind == remoting.Closed && b.heard > b.used:
			b.gone = now + returnTime
		case kind == remoting.Closed:
			b.gone = now
		}
	}
	if h.byConn[conn].Len() > 0 {
		h.wakeUp()
	}
	delete(h.byConn, conn)
}

// Unregistered must be called when a broker has unregistered at the name server, which it does when it stops. From then
// on, heartbeats over the same connection do not count. An unregistration from a foreign host has no effect, see
// isForeign.
func (h *Heartbeats) Unregistered(c *remoting.Conn, broker, addr string) {
	set := h.tables.State().Replicas(broker)
	if set == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, m := range set.Members {
		if b := h.byMember[member{broker, m.ID}]; b != nil && m.Addr == addr && b.host == c.Host() {
			b.gone, b.stopping, b.told = h.clock.Now()+stopTime, true, false
		}
	}
	h.wakeUp()
}

// isStopping reports whether a broker has unregistered at this peer in the last few seconds, and may still accept
// messages. A stopping broker accepts messages until it has unregistered at all peers, and waits up to three seconds
// for the answer of each peer.
func (h *Heartbeats) isStopping(m member) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	b := h.byMember[m]
	return b != nil && b.stopping && h.clock.Now() < b.gone+returnTime
}

func (h *Heartbeats) wakeUp() {
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

// goneAt returns the time from which the broker counts as dead, unless it sends another heartbeat before.
func (b *heartbeat) goneAt() time.Duration {
	if b.gone > 0 {
		return min(b.gone, b.heard+b.timeout)
	}
	return b.heard + b.timeout
}

// isAlive reports whether the broker counts as alive. Heartbeats that an overloaded peer has not read yet count, too.
func (b *heartbeat) isAlive(now time.Duration) bool {
	if now < b.goneAt() {
		return true
	}
	if b.gone > 0 || b.backlog == nil {
		return false
	}
	ago, found := b.backlog.Unread()
	return found && ago < b.timeout
}

// Status is what is known about one member of a broker group.
type Status struct {
	Alive    bool
	End      protocol.LogEnd
	Priority int32
}

// of(set) returns what this peer knows about the brokers of a group, by their ids. Brokers that have never sent a
// heartbeat to this peer are missing.
func (h *Heartbeats) of(set *elections.Set) map[int64]Status {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := h.clock.Now()
	known := make(map[int64]Status)
	for _, m := range set.Members {
		if b := h.byMember[member{set.Name, m.ID}]; b != nil {
			known[m.ID] = Status{Alive: b.isAlive(now), End: b.end, Priority: b.priority}
		}
	}
	return known
}

// hasMaster reports whether the master of a group is alive. The parameter known combines what all peers know about the
// brokers of the group. If all peers have just started, the master may not have sent a heartbeat to any of them yet.
// Therefore a master that no peer knows counts as alive for ten seconds after the start of this peer.
func (h *Heartbeats) hasMaster(set *elections.Set, known map[int64]Status) bool {
	master, heard := known[set.Master]
	if !heard && set.Master != 0 {
		return h.clock.Now() < defaultTimeout
	}
	return master.Alive
}

// isAlive reports whether a broker sends heartbeats to this peer.
func (h *Heartbeats) isAlive(broker string, id int64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	b := h.byMember[member{broker, id}]
	return b != nil && b.isAlive(h.clock.Now())
}
