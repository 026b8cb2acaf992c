package remoting

import (
	"testing"

	"namesrv/remoting/protocol"
)

// TestDisconnect promises that Disconnect closes only chosen connections that have sent a request, and answers a running
// request first.
func TestDisconnect(t *testing.T) {
	g := newGate()
	s := newTestServer(ServerConfig{Default: Processor{Handle: g.handle}, Processors: map[protocol.Code]Processor{1: {Handle: echo}}})
	addr := serve(t, s)
	idle, waiting, spared, silent := dial(t, addr), dial(t, addr), dial(t, addr), dial(t, addr)
	for _, p := range []*peer{idle, spared} {
		p.send(&protocol.Command{Code: 1})
		p.mustReceive()
	}
	waiting.send(&protocol.Command{Code: 2})
	<-g.entered

	closed := make(chan int)
	go func() {
		closed <- s.Disconnect(t.Context(), func(c *Conn) bool { return c.RemoteAddr() != spared.nc.LocalAddr().String() })
	}()
	idle.mustEnd()
	close(g.open)
	if got := waiting.mustReceive(); got.Remark != "done" {
		t.Errorf("got %+v", got)
	}
	waiting.mustEnd()
	if n := <-closed; n != 2 {
		t.Errorf("%d connections were closed, want 2", n)
	}
	for _, p := range []*peer{spared, silent} {
		p.send(&protocol.Command{Code: 1})
		p.mustReceive()
	}
}
