package remoting

import (
	"bytes"
	"sync/atomic"
	"testing"
	"time"

	"namesrv/remoting/protocol"
)

// TestBacklogInTheKernelEndsSoon promises that the server drops unread one-way requests, but only if they are old.
func TestBacklogInTheKernelEndsSoon(t *testing.T) {
	const many = 300
	for limit, wantAll := range map[time.Duration]bool{50 * time.Millisecond: false, time.Minute: true} {
		var executed atomic.Int32
		slow := func(*Conn, *protocol.Command) (*protocol.Command, bool) {
			if executed.Add(1) == 1 {
				time.Sleep(300 * time.Millisecond)
			}
			return nil, true
		}
		s := newTestServer(ServerConfig{Default: Processor{Handle: echo, Inline: slow}})
		s.maxBacklog = limit
		p := dial(t, serve(t, s))
		p.write(bytes.Repeat(protocol.AppendFrame(nil, &protocol.Command{Flag: protocol.FlagOneWay}), many))
		_ = p.nc.Close()
		eventually(t, "the connection has ended", func() bool { return executed.Load() > 0 && s.Conns() == 0 })
		if got := executed.Load(); (got == many) != wantAll {
			t.Errorf("limit %v: %d of %d requests were executed", limit, got, many)
		}
	}
}

// TestBacklogOfOpenConnectionEnds promises that old requests are dropped even if their client stays connected.
func TestBacklogOfOpenConnectionEnds(t *testing.T) {
	for _, ordered := range []bool{false, true} {
		var arrived atomic.Int32
		s := newTestServer(ServerConfig{Default: Processor{Handle: echo, Ordered: ordered, Arrived: func(*Conn, *protocol.Command) {
			if arrived.Add(1) == 1 {
				time.Sleep(300 * time.Millisecond)
			}
		}}})
		s.maxBacklog = 50 * time.Millisecond
		req, count := &protocol.Command{}, 300
		if ordered {
			req.Body, count = make([]byte, 500), backlogInterval-1 // too few frames, unless ordered requests count more
		}
		dial(t, serve(t, s)).write(bytes.Repeat(protocol.AppendFrame(nil, req), count))
		eventually(t, "the connection has ended", func() bool { return arrived.Load() > 0 && s.Conns() == 0 })
	}
}
