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

	// patience influences which slow connection the server closes first when it needs memory. For each MiB of responses
	// that a client has read, it gets this much more time. For each MiB of an incomplete request, it gets this much
	// less.
	patience = time.Second

	// buffered is how many bytes of answers the kernels of both ends may take although the client reads nothing.
	buffered = 256 << 10

	// freeMemoryPause is how long the server waits before it tries again to free memory, if the last attempt did not
	// free enough.
	freeMemoryPause = 10 * time.Millisecond
)

// cancelableLock is a lock for which a connection stops waiting when it is closed. The memory budget does not count the frames and
// answers of closed connections. With a mutex, thousands of them could wait and keep this memory.
type cancelableLock chan struct{}

func newTurn() cancelableLock { return make(cancelableLock, 1) }

// take waits for the lock. It returns false if the channel ended is closed first.
func (l cancelableLock) take(ended <-chan struct{}) bool {
	select {
	case l <- struct{}{}:
		return true
	case <-ended:
		return false
	}
}

func (l cancelableLock) release() { <-l }

// memoryBudget is shared by all connections of a server. It counts the memory of incomplete frames, of requests that
// wait or run, and of unsent answers.
type memoryBudget struct {
	limit    int64
	used     atomic.Int64
	requests atomic.Int64 // how much of the used memory belongs to complete requests, which keep their memory until they are done

	freeing cancelableLock // held while slow connections are closed; guards the next field
	failed  time.Duration  // time of the last attempt to free memory, counted from the start of the server; 0 if it freed enough

	mu     sync.Mutex // this mutex guards the field below
	bodies map[*byte]int
}

func (m *memoryBudget) exceeded() bool { return m.used.Load() > m.limit }

// hasRoomForRequests reports whether complete requests use at most half of the memory budget. The server can free the
// memory of slow connections by closing them, but not that of requests that are being executed. Therefore it must
// refuse requests before they use up the budget.
func (m *memoryBudget) hasRoomForRequests() bool { return m.requests.Load() <= m.limit/2 }

// countShared must be called for each response with a large body that waits to be sent. It counts the body in the memory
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
	sendingSince  time.Duration // when the server began to write the responses in responseWriter.sending, counted from the start of the server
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
		held += m.arriving + c.responses.sending.ownMemory() + c.responses.pending.ownMemory()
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

// heldSince returns the time since which a slow client has kept memory of the server in use, either because it has not
// sent the rest of a large frame, or because it has not read its responses. The second result is false if the client
// keeps no memory in use.
//
// When the server needs memory, it first closes the connection with the earliest time. Therefore heldSince returns a
// later time for a client that has already read much of its responses, and an earlier time for a client that is sending a
// large frame.
func (m *connMemory) heldSince() (since time.Duration, ok bool) {
	m.conn.mu.Lock()
	defer m.conn.mu.Unlock()
	if m.conn.closed {
		return 0, false
	}
	responses := &m.conn.responses
	if responses.sending != nil && responses.sending.heldMemory()+responses.pending.heldMemory() > uncounted {
		since, ok = m.sendingSince+patienceFor(max(0, int(responses.sent.Load())-buffered)), true
	}
	if responses.sending == nil && responses.pending.heldMemory() > uncounted { // no goroutine has begun to write them yet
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

// awaitMemory closes the slowest connections if the memory budget is exceeded, until a quarter of it is free. The
// caller must not hold a lock. If another goroutine is already
// freeing memory, awaitMemory waits for it, but only until the channel ended is closed.
func (s *Server) awaitMemory(ended <-chan struct{}) {
	m := &s.memory
	if !m.exceeded() || !m.freeing.take(ended) {
		return
	}
	defer m.freeing.release()
	if !m.exceeded() || m.failed > 0 && s.now()-m.failed < freeMemoryPause {
		return
	}
	closed := s.closeSlow(m.limit * 3 / 4)
	m.failed = 0
	if m.exceeded() {
		m.failed = s.now()
	}
	if closed > 0 {
		s.warn("the slowest connections are closed: requests and unsent answers hold too much memory", "closed", closed, "limit_bytes", m.limit)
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

// slowConn is a connection whose client reads answers or sends a request so slowly that the server must keep them in memory
// for a long time.
type slowConn struct {
	conn  *Conn
	since time.Duration
}

// slowConns returns the connections that the server can close to free memory, the slowest first.
func (s *Server) slowConns() (found []slowConn) {
	for _, c := range s.openConns() {
		if since, ok := c.memory.heldSince(); ok {
			found = append(found, slowConn{conn: c, since: since})
		}
	}
	slices.SortFunc(found, func(a, b slowConn) int { return cmp.Compare(a.since, b.since) })
	return found
}

// MemoryUsed returns how many bytes of the memory budget are in use.
func (s *Server) MemoryUsed() int { return int(max(0, s.memory.used.Load())) }
