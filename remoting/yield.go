package remoting

import (
	"runtime"
	"time"
)

const (
	// timeSlice is how long the requests of one read may take before their connection counts as busy. With 10,000
	// connections, a quiet connection then waits at most about a second for a CPU.
	timeSlice = 100 * time.Microsecond

	// If more than fewQueries queries arrive together, they yield before they are answered. They skip this if they have
	// waited less than shortWait, because the server is then not overloaded.
	fewQueries = 4
	shortWait  = 20 * time.Millisecond
)

// yield lets other goroutines run before a busy connection continues. Connections yield one after another, so that they
// wait here and not in the queue of the Go scheduler. With thousands of them in that queue, heartbeats of brokers and
// messages of peers would wait for many seconds, and the leader would remove live brokers.
func (c *Conn) yield() {
	if c.srv.yielding.take(c.ended) {
		runtime.Gosched()
		c.srv.yielding.release()
	}
}

// workedSince must be called when the requests of one read are executed. If this took longer than timeSlice, the
// connection yields before its next requests.
func (c *Conn) workedSince(began time.Duration) {
	if c.srv.now()-began > timeSlice {
		c.busy.Store(true)
	}
}
