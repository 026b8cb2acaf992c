package remoting

import (
	"context"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"namesrv/remoting/protocol"
)

// TestFewSlowRequestsComputeAtOnce promises that a burst of requests that need much processor time does not fill the queue
// of the Go scheduler, although the pool has a worker for each of them.
func TestFewSlowRequestsComputeAtOnce(t *testing.T) {
	const conns, turns = 150, 5
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var running, most atomic.Int32
	compute := func(context.Context, *Conn, *protocol.Command) *protocol.Command {
		most.Store(max(most.Load(), running.Add(1)))
		defer running.Add(-1)
		for range turns {
			for began := time.Now(); time.Since(began) < maxStall/40; {
			}
			runtime.Gosched()
		}
		return protocol.NewResponse(protocol.Success, "")
	}
	addr := serve(t, newTestServer(ServerConfig{Default: Processor{Handle: compute, Pool: NewPool("many", conns, 0)}}))
	var clients []*peer
	for range conns {
		clients = append(clients, dial(t, addr))
	}
	for _, p := range clients {
		p.send(&protocol.Command{})
	}
	for _, p := range clients {
		p.mustReceive()
	}
	if n := most.Load(); n > conns*9/10 { // without the brake, all compute at once
		t.Errorf("%d of %d requests were computed at once", n, conns)
	}
}
