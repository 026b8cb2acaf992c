package remoting

import (
	"testing"
	"time"

	"namesrv/remoting/protocol"
)

// TestDisconnect promises that Disconnect closes only chosen connections whose clients have just finished asking. Any
// other client may have a request on its way.
func TestDisconnect(t *testing.T) {
	g := newGate()
	s := newTestServer(ServerConfig{Default: Processor{Handle: g.handle}, Processors: map[protocol.Code]Processor{1: {Handle: echo}}})
	addr := serve(t, s)
	finished, querying, due, spared, waiting, silent := dial(t, addr), dial(t, addr), dial(t, addr), dial(t, addr), dial(t, addr), dial(t, addr)
	for _, p := range []*peer{finished, querying, due, spared} {
		p.send(&protocol.Command{Code: 1})
		p.mustReceive()
	}
	waiting.send(&protocol.Command{Code: 2})
	<-g.entered
	quiet := map[string]time.Duration{querying.nc.LocalAddr().String(): -time.Minute, due.nc.LocalAddr().String(): 29 * time.Second}
	for _, c := range s.openConns() {
		c.active.Store(int64(s.now() - time.Second - quiet[c.RemoteAddr()]))
	}

	if n := s.Disconnect(func(c *Conn) bool { return c.RemoteAddr() != spared.nc.LocalAddr().String() }); n != 1 {
		t.Errorf("%d connections were closed, want 1", n)
	}
	finished.mustEnd()
	close(g.open)
	waiting.mustReceive()
	for _, p := range []*peer{querying, due, spared, waiting, silent} {
		p.send(&protocol.Command{Code: 1})
		p.mustReceive()
	}
}
