package remoting

import (
	"sync/atomic"
	"time"
)

const (
	// longYield is the wait in Conn.yield above which the server counts as overloaded. It is far below the timeouts of
	// brokers, because one TLS handshake or large request yields several times.
	longYield = 100 * time.Millisecond

	// manyAccepts is the number of new connections per second above which the server counts as overloaded. The kernel
	// may then drop attempts to connect, which the server cannot see.
	manyAccepts = 500
)

// Overload records when a server may have kept clients from connecting or sending: it has evicted a connection, has made
// one wait long for a CPU, or was flooded with new ones. The silence of a client then does not show that it is dead.
type Overload struct {
	start time.Time // the times below count from here

	last         atomic.Int64 // last sign of overload; 0 if there was none
	waiting      atomic.Int32 // number of connections in Conn.yield
	stuckSince   atomic.Int64 // when the first of these connections began to wait, or when one last left Conn.yield
	acceptsSince atomic.Int64 // when the number of accepted connections was last a multiple of manyAccepts
}

// Overload returns the overload record of the connection's server.
func (c *Conn) Overload() *Overload { return &c.srv.overload }

// Last reports how long ago the server was last overloaded.
func (o *Overload) Last() (ago time.Duration, found bool) {
	if o.waiting.Load() > 0 && o.now()-time.Duration(o.stuckSince.Load()) > longYield {
		return 0, true
	}
	last := time.Duration(o.last.Load())
	return o.now() - last, last > 0
}

func (o *Overload) now() time.Duration { return time.Since(o.start) }

func (o *Overload) record() { o.last.Store(int64(o.now())) }

// accepted must be called for each new connection, with the number of connections since the start.
func (o *Overload) accepted(count uint64) {
	if count%manyAccepts != 0 {
		return
	}
	if now := o.now(); now-time.Duration(o.acceptsSince.Swap(int64(now))) < time.Second {
		o.record()
	}
}

// beginYield must be called before a connection waits for a CPU. It returns the argument for endYield.
func (c *Conn) beginYield() time.Duration {
	o := c.Overload()
	began := o.now()
	if o.waiting.Load() == 0 { // store the time before counting the connection, so that Last does not see an old time
		o.stuckSince.Store(int64(began))
	}
	o.waiting.Add(1)
	return began
}

// endYield records a long wait for a CPU. A client that has hung up meanwhile has probably given up a request. Its
// connection therefore ends as Abandoned, even if the server can still write the answer.
func (c *Conn) endYield(began time.Duration) {
	o := c.Overload()
	defer o.waiting.Add(-1)
	now := o.now()
	o.stuckSince.Store(int64(now))
	if now-began <= longYield {
		return
	}
	o.record()
	if !c.ClientIsThere() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.dispatcher.awaitedUntil = now + clientTimeout
	}
}
