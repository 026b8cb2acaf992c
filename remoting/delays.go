package remoting

import (
	"hash/maphash"
	"sync/atomic"
	"time"
)

// longYield is the time after which a connection that waits in Conn.yield counts as delayed. It is far below the timeouts
// of brokers, because one TLS handshake or large request yields several times.
const longYield = 100 * time.Millisecond

// delayTable records the delays of all hosts. Hosts with the same hash share an entry, which limits the memory.
type delayTable [1 << 14]hostDelays

// hostDelays is an entry of delayTable. Its times count from the start of the server.
type hostDelays struct {
	waiting atomic.Int32 // number of connections in Conn.yield
	began   atomic.Int64 // when a connection last entered Conn.yield
	last    atomic.Int64 // when a connection was last evicted, or ended a long yield; 0 if never
}

// Delays tells when an overloaded server has kept a host from sending requests: it has evicted a connection of the host,
// or has made one wait long for a CPU. The zero value reports no delays.
type Delays struct {
	srv  *Server
	host *hostDelays
}

func (s *Server) delaysOf(host string) Delays {
	return Delays{s, &s.delays[maphash.String(s.hosts.seed, host)%uint64(len(s.delays))]}
}

// Delays returns the delays of the client's host. The result also covers later connections of this host.
func (c *Conn) Delays() Delays { return c.delays }

// Last reports how long ago the server last delayed the host. If thousands of hosts are delayed, it can report the delay
// of another host.
func (d Delays) Last() (ago time.Duration, found bool) {
	if d.srv == nil {
		return 0, false
	}
	if d.host.waiting.Load() > 0 && d.srv.now()-time.Duration(d.host.began.Load()) > longYield {
		return 0, true
	}
	last := time.Duration(d.host.last.Load())
	return d.srv.now() - last, last > 0
}

func (d Delays) record() { d.host.last.Store(int64(d.srv.now())) }

// beginYield must be called before a connection waits for a CPU. It returns the argument for endYield.
func (c *Conn) beginYield() time.Duration {
	began := c.srv.now()
	c.delays.host.began.Store(int64(began))
	c.delays.host.waiting.Add(1)
	return began
}

// endYield records a long wait for a CPU. A client that has hung up meanwhile has probably given up a request. Its
// connection therefore ends as Abandoned, even if the server can still write the answer.
func (c *Conn) endYield(began time.Duration) {
	defer c.delays.host.waiting.Add(-1)
	if c.srv.now()-began <= longYield {
		return
	}
	c.delays.record()
	if !c.ClientIsThere() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.dispatcher.awaitedUntil = c.srv.now() + clientTimeout
	}
}
