package remoting

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// uncounted is how many bytes each connection may use without being counted in the memory budget. Most requests and
	// answers are smaller. They therefore do not change the counter of the budget, which would be slow because all CPUs
	// share it.
	uncounted = 16 << 10

	// patience influences which slow connection the server closes first when it needs memory. For each MiB of answers
	// that a client has read, it gets this much more time. For each MiB of an incomplete request, it gets this much
	// less.
	patience = time.Second

	// buffered is how many bytes of answers the kernels of both ends may take although the client reads nothing.
	buffered = 256 << 10

	// freeMemoryPause is how long the server waits before it tries again to free memory, if the last attempt did not
	// free enough.
	freeMemoryPause = 10 * time.Millisecond
)

// turn is a lock for which a connection stops waiting when it is closed. The memory budget does not count the frames and
// answers of closed connections. With a mutex, thousands of them could wait and keep this memory.
type turn chan struct{}

func newTurn() turn { return make(turn, 1) }

// take waits for the lock. It returns false if the channel ended is closed first.
func (t turn) take(ended <-chan struct{}) bool {
	select {
	case t <- struct{}{}:
		return true
	case <-ended:
		return false
	}
}

func (t turn) release() { <-t }

// memoryBudget is shared by all connections of a server. It counts the memory of incomplete frames, of requests that
// wait or run, and of unsent answers.
type memoryBudget struct {
	limit    atomic.Int64
	used     atomic.Int64
	paused   atomic.Bool  // Server.Pause holds the lock freeing, and all connections must wait for it
	requests atomic.Int64 // how much of the used memory belongs to complete requests, which keep their memory until they are done

	freeing turn          // held while slow connections are closed; guards the next field
	failed  time.Duration // time of the last attempt to free memory, counted from the start of the server; 0 if it freed enough

	mu     sync.Mutex // this mutex guards the field below
	bodies map[*byte]int
}

func (m *memoryBudget) exceeded() bool { return m.used.Load() > m.limit.Load() }

// hasRoomForRequests reports whether complete requests use at most half of the memory budget. The server can free the
// memory of slow connections by closing them, but not that of requests that are being executed. Therefore it must
// refuse requests before they use up the budget.
func (m *memoryBudget) hasRoomForRequests() bool { return m.requests.Load() <= m.limit.Load()/2 }

// countShared must be called for each answer with a large body that waits to be sent. It counts the body in the memory
// budget, but only once if several waiting answers share the same body.
func (m *memoryBudget) countShared(body []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.bodies == nil {
		m.bodies = map[*byte]int{}
	}
	if m.bodies[&body[0]]++; m.bodies[&body[0]] == 1 {
		m.used.Add(int64(len(body)))
	}
}

func (m *memoryBudget) unshare(body []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.bodies[&body[0]]--; m.bodies[&body[0]] == 0 {
		delete(m.bodies, &body[0])
		m.used.Add(-int64(len(body)))
	}
}

// connMemory is the memory that one connection uses. Conn.mu guards its fields.
type connMemory struct {
	conn *Conn

	arriving      int           // memory that is reserved for an incomplete large frame, in bytes
	arrivingSince time.Duration // when the incomplete frame began to arrive, counted from the start of the server
	sendingSince  time.Duration // when the server began to write the answers in answerWriter.sending, counted from the start of the server
	counted       int           // memory of this connection that the memory budget includes, in bytes
	requests      int           // how much of the counted memory belongs to complete requests, in bytes
}

// updateLocked adjusts the memory budget of the server after the memory of this connection has changed. It skips small
// changes, because all connections share the budget, and updating it is slow.
func (m *connMemory) updateLocked() {
	c := m.conn
	held := c.dispatcher.bytes // requests keep their memory after the connection is closed
	recount(&m.requests, held, &c.srv.memory.requests)
	if !c.closed {
		held += m.arriving + c.answers.sending.ownMemory() + c.answers.pending.ownMemory()
	}
	recount(&m.counted, held, &c.srv.memory.used)
}

// recount updates two memory counters, one for a single connection and one for all connections. It gets the current
// memory of the connection, in bytes. Small changes are skipped, except when the connection uses no memory any more.
func recount(counted *int, held int, total *atomic.Int64) {
	if change := held - *counted; change > uncounted || change < -uncounted || held == 0 && change != 0 {
		*counted = held
		total.Add(int64(change))
	}
}

// setArriving sets how many bytes of memory an incomplete large frame will use after the next read.
func (m *connMemory) setArriving(bytes int) {
	if bytes == m.arriving { // reading this field without the lock is safe, because only this goroutine changes it
		return
	}
	m.conn.mu.Lock()
	if m.arriving == 0 {
		m.arrivingSince = m.conn.srv.now()
	}
	m.arriving = bytes
	m.updateLocked()
	m.conn.mu.Unlock()
	m.conn.srv.awaitMemory(m.conn.ended)
}

// bytes returns how much of the memory budget this connection uses, without the bodies that it shares with others.
func (m *connMemory) bytes() int64 {
	m.conn.mu.Lock()
	defer m.conn.mu.Unlock()
	return int64(m.counted)
}

// heldSince returns the time since which a slow client has kept memory of the server in use, either because it has not
// sent the rest of a large frame, or because it has not read its answers. The second result is false if the client
// keeps no memory in use.
//
// When the server needs memory, it first closes the connection with the earliest time. Therefore heldSince returns a
// later time for a client that has already read much of its answers, and an earlier time for a client that is sending a
// large frame.
func (m *connMemory) heldSince() (since time.Duration, ok bool) {
	m.conn.mu.Lock()
	defer m.conn.mu.Unlock()
	if m.conn.closed {
		return 0, false
	}
	answers := &m.conn.answers
	if answers.sending != nil && answers.sending.heldMemory()+answers.pending.heldMemory() > uncounted {
		since, ok = m.sendingSince+patienceFor(max(0, int(answers.sent.Load())-buffered)), true
	}
	if answers.sending == nil && answers.pending.heldMemory() > uncounted { // no goroutine has begun to write them yet
		since, ok = m.conn.srv.now(), true
	}
	if m.arriving > uncounted {
		if arriving := m.arrivingSince - patienceFor(m.arriving); !ok || arriving < since {
			since, ok = arriving, true
		}
	}
	return since, ok
}

func patienceFor(bytes int) time.Duration { return patience * time.Duration(bytes) >> 20 }

// awaitMemory closes the slowest connections if the memory budget is exceeded, until a quarter of it is free. It also
// blocks during Server.Pause. The caller must not hold a lock. If another goroutine is already
// freeing memory, awaitMemory waits for it, but only until the channel ended is closed.
func (s *Server) awaitMemory(ended <-chan struct{}) {
	m := &s.memory
	if mustWait := m.exceeded() || m.paused.Load(); !mustWait || !m.freeing.take(ended) {
		return
	}
	defer m.freeing.release()
	if !m.exceeded() || m.failed > 0 && s.now()-m.failed < freeMemoryPause {
		return
	}
	closed := s.closeSlow(m.limit.Load() * 3 / 4)
	m.failed = 0
	if m.exceeded() {
		m.failed = s.now()
	}
	if closed > 0 {
		s.warn("the slowest connections are closed: requests and unsent answers hold too much memory", "closed", closed, "limit_bytes", m.limit.Load())
	}
}

// closeSlow closes the slowest connections until at most the given number of bytes of the memory budget is in use.
func (s *Server) closeSlow(bytes int64) (closed int) {
	for _, slow := range s.slowConns() {
		if s.memory.used.Load() <= bytes {
			break
		}
		slow.conn.shut(Evicted, nil)
		closed++
	}
	return closed
}

// SaveMemory lowers the limits of the server to a quarter of ServerConfig.Memory and of ServerConfig.MaxConns, and closes
// the connections that no longer fit. SaveMemory(false) restores the full limits.
func (s *Server) SaveMemory(save bool) {
	memory, conns := s.cfg.Memory, s.cfg.MaxConns
	if save {
		memory = min(memory, max(memory/4, 3*s.cfg.MaxFrame)) // the largest request must still fit
		conns = (conns + 3) / 4                               // round up, because 0 would mean no limit
	}
	s.memory.limit.Store(int64(memory))
	s.limit.max.Store(int64(conns))
	s.awaitMemory(nil)
	s.makeRoom()
}

// Pause calls a function, for example a garbage collection. Meanwhile, the server starts no requests, reads no large
// frames and sends no answers. Running requests continue.
func (s *Server) Pause(during func()) {
	m := &s.memory
	m.paused.Store(true)
	m.freeing.take(nil)
	defer m.freeing.release()
	defer m.paused.Store(false)
	during()
}

// slowConn is a connection whose client reads answers or sends a request so slowly that the server must keep them in memory
// for a long time.
type slowConn struct {
	conn  *Conn
	since time.Duration
	rank  int // see rankOfHost
}

// compare returns a negative number if the connection c must be closed before d.
func (c slowConn) compare(d slowConn) int {
	return cmp.Or(cmp.Compare(c.rank, d.rank), cmp.Compare(c.since, d.since))
}

// rankOfHost returns 0 if the slow connections of a host together hold more than half of a limit, otherwise 1.
func rankOfHost(held, limit int64) int {
	if held > limit/2 {
		return 0
	}
	return 1
}

// slowConns returns the connections that the server can close to free memory, the slowest first. A host that holds most of
// the memory comes before all others. Otherwise, its many small frames would push out every large registration.
func (s *Server) slowConns() []slowConn {
	var found []slowConn
	perHost := map[string]int64{}
	for _, c := range s.openConns() {
		if since, ok := c.memory.heldSince(); ok {
			found = append(found, slowConn{conn: c, since: since})
			perHost[c.Host()] += c.memory.bytes()
		}
	}
	for i := range found {
		found[i].rank = rankOfHost(perHost[found[i].conn.Host()], s.memory.limit.Load())
	}
	slices.SortFunc(found, slowConn.compare)
	return found
}

// MemoryUsed returns how many bytes of the memory budget are in use.
func (s *Server) MemoryUsed() int { return int(max(0, s.memory.used.Load())) }
