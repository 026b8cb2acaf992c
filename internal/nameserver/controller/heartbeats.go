package controller

import (
	"math"
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/connindex"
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

	// returnTime is how long this peer waits for the next heartbeat of a broker that has closed its connection, but is
	// probably still running, see Disconnected.
	returnTime = 3 * time.Second
)

// Tables gives access to the replicated tables.
type Tables interface{ State() *fsm.State }

// Clock measures for how long this peer has been running; see pauseclock.Clock.
type Clock interface {
	Now() time.Duration
	LastPause() (length, ago time.Duration)
}

// Heartbeats records which brokers send heartbeats to this peer. It ignores brokers that the replicated tables do not
// contain, which limits its memory. All times are measured by the field clock.
type Heartbeats struct {
	tables Tables
	clock  Clock
	wake   chan struct{} // holds an element if Run must check whether brokers are gone
	others chan sender   // heartbeats for Handlers.Run, from brokers that are missing in the tables, have a new address, or had counted as dead

	mu       sync.Mutex // guards the fields below
	byMember map[memberKey]*heartbeat
	byConn   connindex.Index[memberKey]
	reports  map[memberKey]map[string]replicaReport // what read replicas have reported, by their member IDs

	toldUnknown map[uint64]time.Duration // when noteUnknownGroup was last called for an open connection
}

// memberKey identifies a broker by its broker name and the id that the controller gave it.
type memberKey struct {
	broker string // broker name; store only strings from the tables here, because a string from a request keeps the request in memory
	id     int64
}

// heartbeat contains what this peer has learned about one broker from its requests.
//
// The broker's connection is the one with its latest heartbeat. An older connection can stay open long after the broker
// has left it, for example behind NAT, so its state says nothing about the broker. The exception is a broker that
// reaches this peer under two addresses, and sends heartbeats over two connections in turn.
type heartbeat struct {
	heartbeatData // content of the last heartbeat
	pulse         heartbeatSeries
	conn          uint64        // id of the broker's connection; 0 if it has ended
	previous      uint64        // id of the connection that the broker has used before; 0 if it has ended
	usesBoth      bool          // the broker has changed back and forth between these two connections
	lastSeen      time.Duration // time of the last request of the broker
	gone          time.Duration // time from which the broker counts as dead, even if its timeout has not passed; 0 if only the timeout counts
	stopping      bool          // the broker has unregistered
	hasBeaten     bool          // a heartbeat has arrived, and not only other requests
	hasEnd        bool          // see BrokerStatus.HasEnd
	waitsUntil    time.Duration // see BrokerStatus.Waiting
	firstEpoch    int32         // in the first heartbeat
	hasGrown      bool          // its log has grown during the heartbeats of pulse
	told          bool          // this peer has told the leader that the broker is gone

	progress progressBuffer
	ranIn    int32 // see BrokerStatus.RanIn
}

// heartbeatData is the content of a heartbeat.
type heartbeatData struct {
	timeout  time.Duration
	end      protocol.LogEnd
	priority int32 // if several brokers have equally long logs, the one with the lowest number becomes master
}

// defaultSign applies until the first heartbeat of a broker, and to the fields that a heartbeat lacks.
var defaultSign = heartbeatData{timeout: defaultTimeout, priority: math.MaxInt32}

// NewHeartbeats returns an empty record. The caller must run the method clock.Run in a goroutine, because the clock is
// only correct while this method runs.
func NewHeartbeats(tables Tables, clock Clock) *Heartbeats {
	return &Heartbeats{tables: tables, clock: clock, wake: make(chan struct{}, 1), others: make(chan sender, maxOthers),
		byMember: make(map[memberKey]*heartbeat), byConn: make(connindex.Index[memberKey]), reports: make(map[memberKey]map[string]replicaReport),
		toldUnknown: make(map[uint64]time.Duration)}
}

// connection is the part of a remoting.Conn that Heartbeats needs.
type connection interface {
	ID() uint64
	IsOpen() bool
}

// alive records that a request of a broker has arrived over a connection. The parameter content is nil if the request
// was not a heartbeat. The result is true if the broker had counted as dead until then.
//
// A closed connection is ignored. The broker can have died while its request waited, and Disconnected is called only once.
func (h *Heartbeats) alive(c connection, m memberKey, content *heartbeatData) (returned bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !c.IsOpen() {
		return false
	}
	conn, b := c.ID(), h.byMember[m]
	if b == nil {
		if n := len(h.byMember); n&(n-1) == 0 { // clean only when the number reaches a power of two, because it takes long
			h.cleanLocked()
		}
		b = &heartbeat{heartbeatData: defaultSign}
		h.byMember[m] = b
	}
	now := h.clock.Now()
	if b.stopping && (conn == b.conn || conn == b.previous) && now < b.gone+defaultTimeout {
		return false // a broker can send a few more heartbeats while it stops
	}
	returned = b.lastSeen > 0 && !b.isAlive(now)
	beatsOnNewConn := content != nil && conn != b.conn && conn != b.previous
	if returned || beatsOnNewConn { // the earlier heartbeats may be from an earlier process
		b.pulse = heartbeatSeries{}
	}
	if content != nil {
		b.hasGrown = b.pulse.isBeating(now) && (b.hasGrown || content.end.Offset > b.end.Offset)
		b.heartbeatData, b.hasEnd = *content, true
		b.pulse.beat(now)
		if !b.hasBeaten {
			b.hasBeaten, b.firstEpoch = true, content.end.Epoch
		}
	}
	if content != nil || b.conn == 0 || b.stopping || returned {
		h.useLocked(conn, m, b)
	}
	b.lastSeen, b.gone, b.stopping, b.told = now, 0, false, false
	return returned
}

// useLocked makes conn the connection of a broker.
func (h *Heartbeats) useLocked(conn uint64, m memberKey, b *heartbeat) {
	if conn == b.conn {
		return
	}
	h.byConn.Remove(b.previous, m)
	h.byConn.Add(conn, m)
	b.conn, b.previous, b.usesBoth = conn, b.conn, conn == b.previous && b.conn != 0
}

// Clean removes expired reports, and brokers that the tables no longer contain. It keeps the brokers while there are only few.
func (h *Heartbeats) Clean() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.cleanLocked()
	h.dropExpiredReportsLocked()
}

func (h *Heartbeats) cleanLocked() {
	if len(h.byMember) < 1000 {
		return
	}
	state := h.tables.State()
	for m, b := range h.byMember {
		if !isMember(state, m) {
			h.byConn.Remove(b.conn, m)
			h.byConn.Remove(b.previous, m)
			delete(h.byMember, m)
		}
	}
}

func isMember(state *fsm.State, m memberKey) bool {
	record := state.MasterRecord(m.broker)
	if record == nil {
		return false
	}
	_, found := record.Member(m.id)
	return found
}

// Disconnected must be called when a connection has ended. A broker that has closed its connection counts as dead at
// once, unless it was waiting for a response or uses a second connection. It then has returnTime for its next heartbeat.
func (h *Heartbeats) Disconnected(conn uint64, kind remoting.EventKind) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := max(h.clock.Now(), 1)
	for m := range h.byConn[conn] {
		b := h.byMember[m]
		switch {
		case conn != b.conn:
		case kind == remoting.Abandoned, kind == remoting.Closed && b.usesBoth:
			b.gone = now + returnTime
		case kind == remoting.Closed:
			b.gone = now
		}
		switch {
		case conn != b.conn:
			b.previous = 0
		case b.usesBoth:
			b.conn, b.previous = b.previous, 0
		default:
			b.conn = 0
		}
		b.usesBoth = false
		h.wakeUp()
	}
	delete(h.byConn, conn)
	delete(h.toldUnknown, conn)
}

// Unregistered must be called when a broker has unregistered at the name server, which it does when it stops. For the
// next ten seconds, only heartbeats over a new connection count.
func (h *Heartbeats) Unregistered(broker, addr string) {
	record := h.tables.State().MasterRecord(broker)
	if record == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, m := range record.Members {
		if b := h.byMember[memberKey{broker, m.ID}]; b != nil && m.Addr == addr {
			b.gone, b.stopping, b.told = h.clock.Now()+stopTime, true, false
		}
	}
	h.wakeUp()
}

// isStopping reports whether a broker has unregistered at this peer in the last few seconds, and may still accept
// messages. A stopping broker accepts messages until it has unregistered at all peers, and waits up to three seconds
// for the response of each peer.
func (h *Heartbeats) isStopping(m memberKey) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	b := h.byMember[m]
	return b != nil && b.isStopping(h.clock.Now())
}

func (b *heartbeat) isStopping(now time.Duration) bool { return b.stopping && now < b.gone+returnTime }

func (h *Heartbeats) wakeUp() {
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

// goneAt returns the time from which the broker counts as dead, unless it sends another heartbeat before.
func (b *heartbeat) goneAt() time.Duration {
	if b.gone > 0 {
		return min(b.gone, b.lastSeen+b.timeout)
	}
	return b.lastSeen + b.timeout
}

func (b *heartbeat) isAlive(now time.Duration) bool { return now < b.goneAt() }

func (h *Heartbeats) statusOf(b *heartbeat, now time.Duration) BrokerStatus {
	s := BrokerStatus{Alive: b.isAlive(now), Stopping: b.isStopping(now), End: b.end, Priority: b.priority}
	s.Ends, s.Replicated = b.progress.ends, b.progress.replicated
	s.RanIn, s.HasEnd = b.ranIn, b.hasEnd
	s.Beating = s.Alive && b.pulse.isBeating(now)
	s.Running = s.Beating && b.pulse.isSteady() && !h.hasJustResumed()
	s.Waiting = now < b.waitsUntil && !s.Running
	return s
}

// of returns what this peer knows about the brokers of a group, by their ids. Brokers that have never sent a
// heartbeat to this peer are missing, unless a read replica has reported them.
func (h *Heartbeats) of(record *masters.Record) map[int64]BrokerStatus {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := h.clock.Now()
	known := make(map[int64]BrokerStatus)
	for _, m := range record.Members {
		b := h.byMember[memberKey{record.Name, m.ID}]
		if b != nil {
			known[m.ID] = h.statusOf(b, now)
		}
		for _, r := range h.reports[memberKey{record.Name, m.ID}] {
			if r.counts(b, now) {
				r.Beating = r.Beating && now-r.received < reportDelay
				r.Running = r.Running && r.Beating && !h.hasJustResumed()
				known[m.ID] = known[m.ID].with(r.BrokerStatus)
			}
		}
	}
	return known
}

// hasMaster reports whether the master of a group is alive, or may be. known combines what all peers know.
func (h *Heartbeats) hasMaster(record *masters.Record, known map[int64]BrokerStatus) bool {
	return known[record.Master].Alive || h.expectsMaster(record, known)
}

// expectsMaster reports whether this peer has just started, and the master's first heartbeat may still come.
func (h *Heartbeats) expectsMaster(record *masters.Record, known map[int64]BrokerStatus) bool {
	_, isKnown := known[record.Master]
	return !isKnown && record.Master != 0 && h.clock.Now() < defaultTimeout
}

// isAlive reports whether a broker sends heartbeats to this peer.
func (h *Heartbeats) isAlive(broker string, id int64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	b := h.byMember[memberKey{broker, id}]
	return b != nil && b.isAlive(h.clock.Now())
}

// hasExited reports whether a broker's heartbeats ended because it disconnected or unregistered, not with a timeout.
func (h *Heartbeats) hasExited(broker string, id int64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	b := h.byMember[memberKey{broker, id}]
	return b != nil && b.goneAt() == b.gone
}
