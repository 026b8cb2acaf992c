package remoting

import (
	"hash/maphash"
	"net"
	"runtime"
	"time"
)

const (
	// timeSlice is how long the requests of one read may take before their connection counts as busy.
	timeSlice = 100 * time.Microsecond

	// slowHeader is the size of a header, in bytes, above which decoding can take longer than timeSlice. The connection
	// yields first, because thousands of clients can complete such a header at the same moment.
	slowHeader = 2 << 10

	// A batch yields if it has more than fewQueries queries and has waited longer than shortWait, which indicates overload.
	fewQueries = 4
	shortWait  = 20 * time.Millisecond
)

// hostTurns lets only one connection of each host wait for Server.yielding. The connection of a broker then waits for one
// busy connection of a flooding host, not for thousands. Hosts with the same hash share a lock.
type hostTurns struct {
	seed  maphash.Seed
	turns [256]turn
}

func newHostTurns() *hostTurns {
	h := &hostTurns{seed: maphash.MakeSeed()}
	for i := range h.turns {
		h.turns[i] = newTurn()
	}
	return h
}

func (h *hostTurns) of(host string) turn {
	return h.turns[maphash.String(h.seed, host)%uint64(len(h.turns))]
}

// yield lets other goroutines run before a busy connection continues. Connections yield one after another, so that they
// wait here and not in the queue of the Go scheduler. With thousands of them in that queue, heartbeats of brokers and
// messages of peers would wait for many seconds, and the leader would remove live brokers.
//
// A connection yields after slow requests, between the reads of a backlog, before a long header, during a TLS handshake,
// and before a batch of queries that has waited long.
func (c *Conn) yield() {
	defer c.endYield(c.beginYield())
	host := c.srv.hosts.of(c.host)
	if !host.take(c.ended) {
		return
	}
	defer host.release()
	if c.srv.yielding.take(c.ended) {
		runtime.Gosched()
		c.srv.yielding.release()
	}
}

// markBusyIfSlow must be called after executing the requests of one read. If this took longer than timeSlice, the
// connection yields before its next requests.
func (c *Conn) markBusyIfSlow(began time.Duration) {
	if c.srv.now()-began > timeSlice {
		c.busy.Store(true)
	}
}

// yieldIfBusy must be called between reading requests and decoding them.
func (c *Conn) yieldIfBusy() {
	if c.busy.Swap(false) {
		c.undecoded.Store(true)
		c.yield()
		c.undecoded.Store(false)
	}
}

// yieldingConn makes a connection yield between reads while it has a backlog in the kernel. It lies below TLS, so that
// the sizes of frames and TLS records do not matter.
type yieldingConn struct {
	net.Conn
	owner *Conn
	full  bool // the last read has filled its buffer, so more bytes probably wait in the kernel
}

func (y *yieldingConn) Read(b []byte) (int, error) {
	if y.full {
		y.owner.yield()
	}
	n, err := y.Conn.Read(b)
	y.full = n == len(b)
	return n, err
}
