package remoting

import (
	"runtime"
	"time"
)

const (
	// timeSlice is how long the requests of one read may take before their connection counts as busy.
	timeSlice = 100 * time.Microsecond

	// A batch yields if it has more than fewQueries queries and has waited longer than shortWait, which indicates overload.
	fewQueries = 4
	shortWait  = 20 * time.Millisecond
)

// yield lets other goroutines run before a busy connection continues. Connections yield one after another, so that they
// wait here and not in the queue of the Go scheduler. With thousands of them in that queue, heartbeats of brokers and
// messages of peers would wait for many seconds, and the leader would remove live brokers.
//
// A connection yields in three cases: its last requests were slow, its requests have filled the read buffer, or a batch
// of its queries has waited long.
func (c *Conn) yield() {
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
