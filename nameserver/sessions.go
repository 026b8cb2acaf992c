package nameserver

import (
	"context"
	"slices"
	"sync"
	"time"

	"namesrv/cluster/liveness"
	"namesrv/internal/awake"
	"namesrv/internal/sets"
	"namesrv/nameserver/clients"
	"namesrv/nameserver/controller"
	"namesrv/remoting"
)

const (
	// maxConns is how many connections of one broker a peer remembers. Behind a load balancer, a broker can have several.
	// Without a limit, a client could use up the memory by registering the same brokers over ever more connections.
	maxConns = 8

	// minSessions is how many bytes Sessions may use before it starts to forget brokers that are not registered any more.
	minSessions = 1 << 20

	// cleanInterval is the time between two calls of Sessions.clean.
	cleanInterval = 5 * time.Second

	// sessionBytes is how many bytes Sessions needs for a broker with the maximum number of connections. The key of the
	// broker is not included.
	sessionBytes = 1 << 10

	// returnTime is how long this peer keeps telling the leader that a broker has closed its last connection to this
	// peer. If none of these messages reaches the leader, the broker stays registered until its timeout has passed.
	returnTime = 10 * time.Second

	// maxGone is the maximum number of disconnected brokers in one message to the leader. A broker can take 3 kB in
	// this message, and the largest message has 5 MiB.
	maxGone = 1000

	// knownAgain is how long this peer still counts a broker as connected after it has forgotten one of the broker's
	// connections. A live broker registers again at least once a minute, and this peer then stores its connection
	// again.
	knownAgain = 90 * time.Second

	// maxDelay is how long an overload of this peer can explain the silence of a broker that has lost a connection. A peer
	// that is always overloaded would otherwise keep a dead broker in the routes forever.
	maxDelay = 10 * time.Minute

	// overloadEffect is how long after its end an overload can still be the reason why a connection is lost.
	overloadEffect = 5 * time.Second

	// longestPause is the longest time between two requests of a live broker.
	longestPause = time.Minute
)

// Sessions records which brokers are connected to this peer, and when this peer last heard from them. It is kept in memory
// only. The leader asks all peers before it removes a broker.
type Sessions struct {
	clients *clients.Record // clients that have asked this peer for routes
	tables  *Tables
	clock   *awake.Clock
	ended   chan struct{} // holds an element when a broker has closed its last connection

	replicas *controller.Heartbeats // brokers that use the controller

	mu       sync.Mutex // this mutex guards the fields below
	byBroker map[string]*session
	byConn   sets.ByKey[uint64, *session] // brokers that use each open connection
	size     int                          // memory of byBroker in bytes
	cleaned  int                          // value of size after unregistered brokers were last removed
}

// session is what this peer knows about one registered broker. All times are measured by the field Sessions.clock.
type session struct {
	key    string        // key of the broker in the tables
	conns  []brokerConn  // open connections of the broker, oldest first
	heard  time.Duration // time of the last request that this peer has received from the broker
	ended  time.Duration // when the broker closed its last connection to this peer; 0 if it has not, or has moved to another peer
	forgot time.Duration // when an open connection was last dropped from conns, because there were too many; 0 if never
	closed bool          // the broker has closed a connection over which it had registered, but has others that are still open
	last   comparison    // last registration that did not change the tables

	displaced time.Duration // when a connection over which the broker had registered was last lost or forgotten; 0 if never

	lost     time.Duration      // when a connection last ended in a way that an overload can cause, see connectionLost
	overload *remoting.Overload // overload record of the server; nil if the broker has lost no connection since its last registration
}

// brokerConn is an open connection over which a broker has registered, or has sent a heartbeat from its own host.
type brokerConn struct {
	*remoting.Conn
	since   time.Duration // time of the first request of the broker over the connection
	version uint32        // protocol version of the broker, such as 513 for 5.5.0

	registered bool // false if the broker has sent only heartbeats over the connection
}

// NewSessions returns an empty record of connected brokers. The caller must run the method clock.Run in a goroutine,
// because the clock is only correct while this method runs.
func NewSessions(tables *Tables, clock *awake.Clock) *Sessions {
	return &Sessions{
		clients: clients.New(tables.State), tables: tables, clock: clock, ended: make(chan struct{}, 1),
		replicas: controller.NewHeartbeats(tables, clock),
		byBroker: make(map[string]*session), byConn: make(sets.ByKey[uint64, *session]),
	}
}

func (s *Sessions) isRegistered(key string) bool { return s.tables.State().LiveByKey(key) != nil }

// getLocked returns the session of a broker, and creates it if necessary.
func (s *Sessions) getLocked(key string) *session {
	e := s.byBroker[key]
	if e == nil {
		s.cleanLocked()
		e = &session{key: key}
		s.byBroker[key] = e
		s.size += sessionBytes + len(key)
	}
	return e
}

// cleanLocked deletes the sessions of brokers that are no longer registered. This takes time, so it happens only when the
// sessions need twice as many bytes as after the last cleaning. The number of sessions would be the wrong measure, because
// a client can first register many brokers with short names, and then others with long names.
func (s *Sessions) cleanLocked() {
	if s.size < 2*max(s.cleaned, minSessions) {
		return
	}
	s.rebuildLocked()
}

// cleanRegularly calls clean at intervals until ctx ends.
func (s *Sessions) cleanRegularly(ctx context.Context) {
	tick := time.NewTicker(cleanInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			s.clean()
		}
	}
}

// clean forgets brokers that the tables no longer contain. The setting maxTableBytes counts only the sessions of
// registered brokers, so leftover sessions would exceed it.
func (s *Sessions) clean() {
	s.replicas.Clean()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.size > minSessions {
		s.rebuildLocked()
	}
}

// compact makes the sessions use the keys in the tables, and deletes those of brokers that are no longer registered. A key
// from a request has a length that the client has chosen, and can keep a whole page of memory in use.
func (s *Sessions) compact() {
	s.replicas.Compact()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rebuildLocked()
}

func (s *Sessions) rebuildLocked() {
	old := s.byBroker
	s.byBroker, s.size = make(map[string]*session), 0
	for key := range s.tables.State().Lives() {
		if e := old[key]; e != nil {
			delete(old, key)
			e.key, s.byBroker[key] = key, e
			s.size += sessionBytes + len(key)
		}
	}
	for _, e := range old {
		for _, c := range e.conns {
			s.byConn.Remove(c.ID(), e)
		}
	}
	s.cleaned = s.size
}

// recordRegistration stores that a broker uses a connection. It must be called when a registration of the broker
// arrives, and again when the registration is accepted. It does nothing if the tables do not contain the broker.
// Otherwise, clients could use up the memory with registrations that are refused.
func (s *Sessions) recordRegistration(key string, c *remoting.Conn, version int32) {
	if s.isRegistered(key) {
		s.record(key, c, version, true)
	}
}

// record stores that a request of a broker has just arrived over a connection.
func (s *Sessions) record(key string, c *remoting.Conn, version int32, isRegistration bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.getLocked(key)
	e.heard = s.clock.Now()
	if isRegistration && e.overload != nil && s.isOwnHost(key, c) {
		e.overload = nil // the broker has replaced its lost connection
	}
	if known := e.find(c.ID()); known != nil {
		known.registered = known.registered || isRegistration
		return
	}
	if len(e.conns) == maxConns {
		e.forgot = max(e.heard, 1)
		e.lose(c, e.heard) // this peer will not notice if the forgotten connection is evicted
		at := slices.IndexFunc(e.conns, func(c brokerConn) bool { return !c.registered })
		if at < 0 && !isRegistration {
			return // a connection with only heartbeats must not replace one over which the broker has registered
		}
		if at < 0 {
			at, e.displaced = 0, e.forgot
		}
		s.disconnectLocked(e, e.conns[at].ID())
	}
	e.conns = append(e.conns, brokerConn{Conn: c, since: e.heard, version: uint32(max(version, 0)), registered: isRegistration})
	s.byConn.Add(c.ID(), e)
}

// recordRequest stores the time at which a registered broker has sent a request that is not a registration. Such a
// request shows that the broker is alive. The method does nothing if another client could have sent the request, see
// isFrom.
//
// recordRequest also adds the connection to the broker's session, and protects it from eviction. A broker that has
// connected again sends only heartbeats for up to 30 s, and must not seem disconnected in this time.
func (s *Sessions) recordRequest(key string, c *remoting.Conn, version int32) {
	if s.isFrom(key, c) {
		s.record(key, c, version, false)
		c.Keep()
	}
}

// isFrom reports whether a connection belongs to a registered broker: it comes from the broker's host, or the broker
// has, or may have, registered over it. Without this check, any client could send requests in the name of a dead broker, and keep it
// in the routes.
func (s *Sessions) isFrom(key string, c *remoting.Conn) bool {
	return s.isOwnHost(key, c) || s.isRegistered(key) && (s.isConnected(key, c.ID()) || s.wasDisplaced(key))
}

// wasDisplaced reports whether this peer has recently closed or forgotten a connection over which a broker had registered. A client
// can trigger either event. Afterwards, any connection might be the broker's, because NAT can change its address.
func (s *Sessions) wasDisplaced(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.byBroker[key]
	return e != nil && e.displaced > 0 && s.clock.Now()-e.displaced < knownAgain
}

// isOwnHost reports whether a connection comes from the host of a registered broker.
func (s *Sessions) isOwnHost(key string, c *remoting.Conn) bool {
	live := s.tables.State().LiveByKey(key)
	return live != nil && live.IsFrom(c.Host())
}

// detach must be called when a broker has unregistered over a connection, or could not register over it because another
// broker uses its broker id. It removes the connection from the session of this broker, but not from those of others.
func (s *Sessions) detach(key string, conn uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.byBroker[key]; e != nil {
		s.disconnectLocked(e, conn)
	}
}

// connectionLost must be called before connectionEnded if the server has closed a connection, or the client has given up
// waiting for an answer. The brokers of this connection must connect again, which an overload can prevent.
func (s *Sessions) connectionLost(c *remoting.Conn, kind remoting.EventKind) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.clock.Now()
	for e := range s.byConn[c.ID()].All() {
		// Idle can mean that an overloaded peer has left requests unread for too long, or that the broker has fallen silent.
		if fellSilent := kind == remoting.Idle && now-e.heard > longestPause; !fellSilent {
			e.lose(c, now)
			if e.find(c.ID()).registered {
				e.displaced = max(now, 1)
			}
		}
	}
}

// lose records that the broker may have lost a connection. It keeps an earlier record if an overload followed that loss and
// no overload is recent. Otherwise, a client could end the protection of a broker by losing a connection in its name.
func (e *session) lose(c *remoting.Conn, now time.Duration) {
	if ago, found := e.overloadSinceLoss(now); !found || ago <= overloadEffect {
		e.lost, e.overload = now, c.Overload()
	}
}

// connectionEnded must be called when a connection has ended. It returns the keys of the brokers that may be dead,
// because they have closed their last connection to this peer. The last argument must be false if the end of the
// connection does not show that a broker is gone, for example because this server has closed it.
//
// The broker must also have closed a connection from its own host over which it had registered. Otherwise, a client could remove
// a broker that has no connection at the moment, by sending one request in its name and disconnecting.
func (s *Sessions) connectionEnded(conn uint64, byBroker bool) (gone []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.clock.Now()
	for e := range s.byConn[conn].All() {
		c := e.find(conn)
		e.closed = byBroker && (e.closed || c.registered && s.isOwnHost(e.key, c.Conn))
		s.disconnectLocked(e, conn)
		if e.closed && !e.isConnected(now) {
			e.ended, e.closed = now, false
			gone = append(gone, e.key)
		}
	}
	if len(gone) > 0 {
		select {
		case s.ended <- struct{}{}:
		default:
		}
	}
	return gone
}

// isConnected reports whether the broker has an open connection to this peer. If the broker had more than maxConns
// connections, this peer has forgotten the oldest, which may still be open. Therefore the broker counts as connected
// for a while, see knownAgain. Otherwise, a client could make the leader remove a live broker by registering it over
// many connections, and closing them.
func (e *session) isConnected(now time.Duration) bool {
	return len(e.conns) > 0 || e.forgot > 0 && now-e.forgot < knownAgain
}

// find returns the open connection of a broker with the given ID, or nil. The session may be nil.
func (e *session) find(conn uint64) *brokerConn {
	for i := 0; e != nil && i < len(e.conns); i++ {
		if e.conns[i].ID() == conn {
			return &e.conns[i]
		}
	}
	return nil
}

// lastLockout reports how long ago an overload may last have kept the broker from replacing a lost connection.
func (e *session) lastLockout(now time.Duration) (ago time.Duration, found bool) {
	for _, c := range e.conns {
		if !c.IsOpen() { // connectionLost is called only when the waiting registrations of the connection are done
			ago, found = c.Overload().Last()
			return ago, found && ago <= overloadEffect
		}
	}
	return e.overloadSinceLoss(now)
}

// overloadSinceLoss reports how long ago this peer was last overloaded, if the broker had lost a connection by then.
func (e *session) overloadSinceLoss(now time.Duration) (ago time.Duration, found bool) {
	if e.overload == nil || now-e.lost >= maxDelay {
		return 0, false
	}
	ago, found = e.overload.Last()
	return ago, found && ago <= now-e.lost+overloadEffect
}

// mayBeLockedOut reports whether a recent overload may be the reason why the broker has no connection. Such a broker
// counts as connected. Otherwise, a client could register in its name and disconnect, and the leader would remove it.
func (e *session) mayBeLockedOut(now time.Duration) bool {
	ago, found := e.lastLockout(now)
	return found && ago < knownAgain
}

// silentFor returns how long the broker has sent nothing to this peer although it could have. Requests that this peer has
// not read yet count, too. Otherwise, a flood from other clients could make the leader remove a live broker.
func (e *session) silentFor(now time.Duration) time.Duration {
	silent := now - e.heard
	if ago, found := e.lastLockout(now); found {
		silent = min(silent, ago)
	}
	for _, c := range e.conns {
		if silent < time.Second {
			break // saves system calls while the caller holds Sessions.mu
		}
		if ago, found := c.Unread(); found {
			silent = min(silent, ago)
		}
	}
	return silent
}

// disconnectLocked removes a connection from the session of a broker.
func (s *Sessions) disconnectLocked(e *session, conn uint64) {
	s.byConn.Remove(conn, e)
	e.conns = slices.DeleteFunc(e.conns, func(c brokerConn) bool { return c.ID() == conn })
}

// isGone reports whether the broker has closed its last connection to this peer, and has sent nothing since then.
func (e *session) isGone() bool { return len(e.conns) == 0 && e.ended > 0 && e.heard <= e.ended }

// recentlyGone returns registered brokers that have closed their last connection to this peer during the last ten
// seconds, and have sent nothing since then. If there are more than maxGone, each call returns a random selection. The
// selection contains brokers from as many hosts as possible, so that a host with many brokers cannot delay the reports
// about others.
func (s *Sessions) recentlyGone() (keys []string) {
	state := s.tables.State()
	s.mu.Lock()
	now := s.clock.Now()
	for key, e := range s.byBroker { // the order is random, so that each call chooses other brokers
		if e.isGone() && now-e.ended < returnTime {
			keys = append(keys, key)
		}
	}
	s.mu.Unlock() // the rest can take long if there are many brokers
	keys = slices.DeleteFunc(keys, func(key string) bool { return state.LiveByKey(key) == nil })
	liveness.TakeTurns(keys, func(key string) string { return state.LiveByKey(key).Host })
	return keys[:min(len(keys), maxGone)]
}

// otherClients returns the client addresses of the open connections over which a broker has registered, except the
// given connection.
func (s *Sessions) otherClients(key string, conn uint64) []string {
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

// isConnected reports whether a broker has registered over the given connection, and the connection is still open.
func (s *Sessions) isConnected(key string, conn uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.byBroker[key].find(conn)
	return c != nil && c.registered
}

// hasBroker reports whether a registered broker uses a connection.
func (s *Sessions) hasBroker(c *remoting.Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for range s.byConn[c.ID()].All() {
		return true
	}
	return false
}

// hasClosed reports whether a broker has closed its last connection to this peer.
func (s *Sessions) hasClosed(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.byBroker[key]
	return e != nil && e.isGone()
}

// countConnected returns how many broker addresses have a connection to this peer.
func (s *Sessions) countConnected() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := 0
	for _, e := range s.byBroker {
		if len(e.conns) > 0 {
			n++
		}
	}
	return n
}

func (s *Sessions) lastComparison(key string) comparison {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.byBroker[key]; e != nil {
		return e.last
	}
	return comparison{}
}

func (s *Sessions) setComparison(key string, c comparison) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.getLocked(key).last = c
}
