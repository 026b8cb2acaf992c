package remoting

import (
	"context"
	"net"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"

	"namesrv/remoting/protocol"
)

func liveHeap() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

// blockedUntilEnd returns a processor whose requests run until the test ends.
func blockedUntilEnd(t *testing.T) Processor {
	return Processor{Ordered: true, Handle: func(context.Context, *Conn, *protocol.Command) *protocol.Command {
		<-t.Context().Done()
		return nil
	}}
}

// TestClosedConnectionKeepsNoFrame promises that an incomplete frame is freed when its connection ends, even if an
// earlier request is still running.
func TestClosedConnectionKeepsNoFrame(t *testing.T) {
	const size = 8 << 20
	addr := serve(t, newTestServer(ServerConfig{Default: blockedUntilEnd(t)}))
	frame := protocol.AppendFrame(nil, &protocol.Command{Body: make([]byte, size)})
	before := liveHeap()
	for range 8 {
		p := dial(t, addr)
		p.send(&protocol.Command{Flag: protocol.FlagOneWay})
		p.write(frame[:size])
		_ = p.nc.Close()
	}
	eventually(t, "the frames freed", func() bool { return liveHeap() < before+size })
}

// TestNoAnswersWhileMemoryIsFreed promises that connections build no responses while the server is freeing memory, and that
// a closed connection does not wait for this.
func TestNoAnswersWhileMemoryIsFreed(t *testing.T) {
	var arrived, built atomic.Bool
	s := newTestServer(ServerConfig{Default: Processor{
		Arrived: func(*Conn, *protocol.Command) { arrived.Store(true) },
		Inline: func(c *Conn, req *protocol.Command) (*protocol.Command, bool) {
			built.Store(c.IsOpen())
			return inlineEcho(c, req)
		},
	}})
	s.memory.used.Add(2 * DefaultMemory)
	s.memory.freeing.take(nil)
	defer s.memory.freeing.release()
	dial(t, serve(t, s)).send(&protocol.Command{})
	eventually(t, "the request read", arrived.Load)
	_ = newest(s).Close()
	eventually(t, "the connection freed", func() bool { return s.Conns() == 0 })
	if built.Load() {
		t.Error("an answer was built although the memory budget was exceeded")
	}
}

// TestLargeHeadersAreDecodedInTurn promises that only large headers wait while another one is decoded, and that they are
// dropped when their connection is closed.
func TestLargeHeadersAreDecodedInTurn(t *testing.T) {
	s := newTestServer(ServerConfig{})
	p := dial(t, serve(t, s))
	s.decoding.take(nil)
	defer s.decoding.release()
	p.send(&protocol.Command{Body: make([]byte, 1<<20)})
	p.mustReceive()
	c := newest(s)
	_ = c.Close()
	frame := protocol.AppendFrame(nil, &protocol.Command{Remark: strings.Repeat("x", 1<<20)})
	if err := c.requests.handleFrame(frame[4:], frame); err == nil {
		t.Error("two large headers were decoded at the same time")
	}
}

// TestClosedConnectionKeepsNoTLSState promises that the result of ServerConfig.Wrap is freed when the connection ends, even
// if a request is still running.
func TestClosedConnectionKeepsNoTLSState(t *testing.T) {
	var freed atomic.Bool
	s := newTestServer(ServerConfig{Default: blockedUntilEnd(t), Wrap: func(nc net.Conn) (net.Conn, error) {
		wrapped := &struct{ net.Conn }{nc}
		runtime.AddCleanup(wrapped, freed.Store, true)
		return wrapped, nil
	}})
	p := dial(t, serve(t, s))
	p.send(&protocol.Command{Flag: protocol.FlagOneWay})
	_ = p.nc.Close()
	eventually(t, "the wrapped connection freed", func() bool { runtime.GC(); return freed.Load() })
}

// TestEscapedHeadersAreEncodedLater promises that a queued answer takes no memory for the escapes in a long header.
func TestEscapedHeadersAreEncodedLater(t *testing.T) {
	const size = 16 << 10
	w := responseWriter{conn: &Conn{srv: newTestServer(ServerConfig{})}}
	w.addLocked(&protocol.Command{}, &protocol.Command{Remark: strings.Repeat("\x01", size)})
	if got := w.pending.ownMemory(); got > size {
		t.Errorf("the answer takes %d bytes", got)
	}
}
