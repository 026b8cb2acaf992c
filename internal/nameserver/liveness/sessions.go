package liveness

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"namesrv/fsm"
	"namesrv/fsm/history"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/connindex"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/util/pauseclock"
	"namesrv/remoting"
)

const (
	// MaxConns is how many connections of one broker a peer remembers. Behind a load balancer, a broker can have several.
	MaxConns = 8

	// oneRound is the time within which a broker sends the same registration over all its connections.
	oneRound = 5 * time.Second

	// returnTime is how long this peer keeps telling the leader that a broker has closed its last connection to this
	// peer. If none of these messages reaches the leader, the broker stays registered until its timeout has passed.
	returnTime = 10 * time.Second

	// MaxGone is the maximum number of disconnected brokers in one message to the leader. A broker can take 3 kB in
	// this message, and the largest message has 5 MiB.
	MaxGone = 1000
)

// Sessions records which brokers are connected to this peer, and when this peer last heard from them. It is kept in memory
// only. The leader asks all peers before it removes a broker.
type Sessions struct {
	tables *store.Tables
	clock  *pauseclock.Clock
	ended  chan struct{} // holds an element when a broker has closed its last connection, or has become unresponsive

	Pings atomic.Uint64 // number of pings to brokers

	client *brokerclient.Client
	tests  errgroup.Group // of the brokers' ports
	probes sync.WaitGroup // of overdue brokers

	mu              sync.Mutex // this mutex guards the fields below
	byBroker        map[string]*session
	byConn          connindex.Index[*session]
	reachableBefore map[string]bool          // see AssumeReachable
	verified        map[string]time.Duration // when each orphan was last verified; a new leader needs to know

	cutOff            time.Duration // since when this peer reaches no leader; 0 if it does
	returned, backOff time.Duration // when that ended last, and for how long afterwards old connections may stay silent
}

// session is what this peer knows about one registered broker. Times of type Duration are readings of Sessions.clock.
type session struct {
	key      string        // key of the broker in the tables
	conns    []brokerConn  // open connections of the broker, oldest first
	lastSeen time.Duration // time of the last request that this peer has received from the broker
	denied   time.Duration // time of its last request that access control has denied
	closed   bool          // the broker has closed a connection over which it had registered, but has others that are still open

	hasAbandoned bool // the broker has closed its last connection while it waited for a response, and must be probed

	state     brokerState
	ping      *ping         // nil unless state.awaitsPing
	aliveAt   time.Duration // time of the broker's last request or response to a ping
	aliveTime time.Time     // when that arrived, in real time, which keeps running while this process is paused
	goneAt    time.Duration // since when state.isGone
	goneTime  time.Time     // real time at which it was first found gone; zero if it has been found alive since
	goneIndex uint64        // log index of the broker's registration at that time

	hasOwnTimeout bool // the broker has chosen its timeout, and is never pinged
	interval      intervalEstimator
	port          reachability
}

// brokerConn is an open connection over which a broker has registered, or has sent a heartbeat.
type brokerConn struct {
	*remoting.Conn
	since   time.Duration // time of the first request of the broker over the connection
	used    time.Duration // time of its last request over the connection
	version uint32        // protocol version of the broker, such as 513 for 5.5.0

	registered bool // false if the broker has sent only heartbeats over the connection
}

// NewSessions returns an empty record of connected brokers. The caller must run the method clock.Run in a goroutine,
// because the clock is only correct while this method runs.
func NewSessions(tables *store.Tables, clock *pauseclock.Clock, client *brokerclient.Client) *Sessions {
	s := &Sessions{
		tables: tables, clock: clock, client: client, ended: make(chan struct{}, 1),
		byBroker: make(map[string]*session), byConn: make(connindex.Index[*session]), verified: make(map[string]time.Duration),
	}
	s.tests.SetLimit(maxTests)
	return s
}

// registered returns the registration of a broker in the overlay, or else in the stored tables, or nil.
func (s *Sessions) registered(key string) *fsm.RegisteredBroker {
	if l := s.tables.Overlay.State().RegisteredByKey(key); l != nil {
		return l
	}
	return s.tables.State().RegisteredByKey(key)
}

// getLocked returns the session of a broker, and creates it if necessary.
func (s *Sessions) getLocked(key string) *session {
	e := s.byBroker[key]
	if e == nil {
		e = &session{key: key}
		s.byBroker[key] = e
	}
	return e
}

// Clean forgets brokers that the tables no longer contain, and old probes of orphans.
func (s *Sessions) Clean() {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.verified, func(_ string, at time.Duration) bool { return s.clock.Now()-at > TimeoutOf(0) })
	for key, e := range s.byBroker {
		if s.registered(key) != nil {
			continue
		}
		delete(s.byBroker, key)
		s.client.Forget(brokerOf(key))
		for len(e.conns) > 0 {
			s.disconnectLocked(e, e.conns[0].ID())
		}
	}
}

// RecordRegistration stores that a broker uses a connection. It must be called when a registration of the broker
// arrives.
func (s *Sessions) RecordRegistration(key string, c *remoting.Conn, version int32) {
	s.record(key, c, version, true, time.Now())
}

// RecordAcceptance repeats RecordRegistration when the registration is accepted, because the tables may not have contained
// the broker before. The broker can have died while its request was waiting, so [Sessions.WasAliveSince] uses the arrival.
func (s *Sessions) RecordAcceptance(key string, c *remoting.Conn, version int32, arrived time.Time) {
	s.record(key, c, version, true, arrived)
}

// record stores that a request of a broker has arrived over a connection, and protects the connection from eviction.
// It does nothing if the tables do not contain the broker.
func (s *Sessions) record(key string, c *remoting.Conn, version int32, isRegistration bool, arrived time.Time) {
	registered := s.registered(key)
	if registered == nil {
		return
	}
	c.Keep()
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.getLocked(key)
	e.lastSeen, e.hasOwnTimeout = max(s.clock.Now(), 1), TimeoutOf(registered.TimeoutMillis) != TimeoutOf(0)
	if e.state.isSilent() {
		e.interval.last = e.lastSeen // a pause must not lengthen the estimated interval
	}
	e.interval.add(e.lastSeen, len(e.conns) == 0)
	if arrived.After(e.aliveTime) {
		e.aliveTime = arrived
	}
	s.transitionLocked(e, signOfLife, e.lastSeen)
	if known := e.find(c.ID()); known != nil {
		known.used, known.registered = e.lastSeen, known.registered || isRegistration
		return
	}
	if !c.IsOpen() && !isRegistration { // the last event of a connection waits only for registrations, so nothing would remove it again
		return
	}
	if len(e.conns) == MaxConns {
		s.disconnectLocked(e, slices.MinFunc(e.conns, func(a, b brokerConn) int { return cmp.Compare(a.used, b.used) }).ID())
	}
	e.conns = append(e.conns, brokerConn{Conn: c, since: e.lastSeen, used: e.lastSeen, version: uint32(max(version, 0)), registered: isRegistration})
	s.byConn.Add(c.ID(), e)
}

// RecordRequest stores that a broker has sent another request than a registration. A broker that has connected again
// sends only heartbeats for up to 30 s, and must not seem disconnected in this time.
func (s *Sessions) RecordRequest(key string, c *remoting.Conn, version int32) {
	s.record(key, c, version, false, time.Now())
}

// RecordDenial stores that access control has denied a request in a broker's name. Anyone can send one, so it counts only
// on a connection over which that broker's requests were accepted before.
func (s *Sessions) RecordDenial(key string, conn uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.byBroker[key]; e.find(conn) != nil {
		e.denied = s.clock.Now()
	}
}

// Detach must be called when a broker has unregistered over a connection, or could not register over it because another
// broker uses its broker id. It removes the connection from the session of this broker, but not from those of others.
func (s *Sessions) Detach(key string, conn uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.byBroker[key]; e != nil {
		s.disconnectLocked(e, conn)
	}
}

// ConnectionEnded must be called when a connection has ended. It returns the keys of the brokers that may be dead,
// because they have closed their last connection to this peer. A broker that has abandoned it is probed first.
//
// As with the Apache name server, a broker is gone only if it has closed a connection over which it had registered.
func (s *Sessions) ConnectionEnded(conn uint64, kind remoting.EventKind) (gone []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now, byBroker := s.clock.Now(), kind == remoting.Closed
	for e := range s.byConn[conn] {
		c := *e.find(conn)
		isLast := len(e.conns) == 1 && (e.closed || c.registered)
		if kind == remoting.Abandoned && isLast && e.state == alive { // in other states, a ping may have caused a reset
			e.hasAbandoned = true
		}
		s.disconnectLocked(e, conn)
		if byBroker && c.registered {
			s.dropAbandonedLocked(e, c)
		}
		if e.closed = byBroker && (e.closed || c.registered); e.closed && len(e.conns) == 0 {
			e.closed = false
			s.transitionLocked(e, closedByBroker, now)
			gone = append(gone, e.key)
		}
	}
	return gone
}

// reportGoneLocked notes that a broker has left this peer, and makes Run tell the leader.
func (s *Sessions) reportGoneLocked(e *session, now time.Duration) {
	e.goneAt = now
	if l := s.registered(e.key); l != nil {
		e.goneIndex = l.LogIndex
	}
	select {
	case s.ended <- struct{}{}:
	default:
	}
}

// dropAbandonedLocked forgets the connections that a broker has left for a newer one. After a pod has moved, or NAT has
// changed, they seem open for minutes, and must not keep a dead broker in the routes.
//
// Behind a load balancer, a broker opens several connections at the same moment, and uses all of them. Therefore an older
// connection counts as left only if it has another source address, or has missed a round of registrations.
func (s *Sessions) dropAbandonedLocked(e *session, newer brokerConn) {
	for _, c := range slices.Clone(e.conns) {
		if c.used < newer.since && (c.IP() != newer.IP() || newer.used-c.used > oneRound) {
			s.disconnectLocked(e, c.ID())
		}
	}
}

// find returns the open connection of a broker with the given ID, or nil. The session may be nil.
func (s *session) find(conn uint64) *brokerConn {
	for i := 0; s != nil && i < len(s.conns); i++ {
		if s.conns[i].ID() == conn {
			return &s.conns[i]
		}
	}
	return nil
}

// disconnectLocked removes a connection from the session of a broker.
func (s *Sessions) disconnectLocked(e *session, conn uint64) {
	s.byConn.Remove(conn, e)
	e.conns = slices.DeleteFunc(e.conns, func(c brokerConn) bool { return c.ID() == conn })
	if len(e.conns) == 0 {
		s.transitionLocked(e, connectionsLost, s.clock.Now())
	}
}

func (s *session) isConnected() bool { return len(s.conns) > 0 && !s.state.in(unresponsive, moved) }

// RecentlyGone returns registered brokers that have closed their last connection to this peer during the last ten
// seconds, and have sent nothing since then. If there are more than MaxGone, each call returns a random selection.
func (s *Sessions) RecentlyGone() (keys []string) {
	s.mu.Lock()
	now := s.clock.Now()
	for key, e := range s.byBroker { // the order is random, so that each call chooses other brokers
		if e.state.isGone() && now-e.goneAt < returnTime {
			keys = append(keys, key)
		}
	}
	s.mu.Unlock() // the rest can take long if there are many brokers
	keys = slices.DeleteFunc(keys, func(key string) bool { return s.registered(key) == nil })
	return keys[:min(len(keys), MaxGone)]
}

// OtherClients returns the client addresses of the open connections over which a broker has registered, except the
// given connection.
func (s *Sessions) OtherClients(key string, conn uint64) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var remotes []string
	if e := s.byBroker[key]; e != nil {
		for _, c := range e.conns {
			if c.registered && c.ID() != conn {
				remotes = append(remotes, c.RemoteAddr())
			}
		}
	}
	slices.Sort(remotes)
	return remotes
}

// WasAliveSince reports whether a broker has sent a request or a response over its own connection since the given time.
func (s *Sessions) WasAliveSince(key string, since time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.byBroker[key]
	return e != nil && !e.aliveTime.Before(since)
}

// Uses reports whether a broker has sent its registrations or heartbeats over a connection.
func (s *Sessions) Uses(key string, c *remoting.Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byBroker[key].find(c.ID()) != nil
}

// HasBroker reports whether a registered broker uses a connection.
func (s *Sessions) HasBroker(c *remoting.Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.byConn[c.ID()]) > 0
}

// HasClosed reports whether a broker has closed its last connection to this peer.
func (s *Sessions) HasClosed(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.byBroker[key]
	return e != nil && e.state.isGone()
}

// CountConnected returns how many broker addresses have a connection to this peer.
func (s *Sessions) CountConnected() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := 0
	for _, e := range s.byBroker {
		if e.isConnected() {
			n++
		}
	}
	return n
}

// CountConns returns how many connections registered brokers use.
func (s *Sessions) CountConns() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.byConn)
}

// Len returns how many brokers this peer remembers.
func (s *Sessions) Len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.byBroker)
}

// BrokerFields returns the names and values that describe a broker in a log line.
func BrokerFields(l *fsm.RegisteredBroker) []any {
	return []any{"broker", history.Cut(l.Broker, reply.MaxEcho), "cluster", history.Cut(l.Cluster, reply.MaxEcho), "id", l.ID, "address", history.Cut(l.Addr, reply.MaxEcho)}
}
