package remoting

import (
	"bytes"
	"fmt"
	"net"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	tlsgate "namesrv/remoting/gate"
	"namesrv/remoting/protocol"
)

// TestBusyConnectionsYield promises that a single request, such as a heartbeat, does not wait for the backlog of all
// other connections.
func TestBusyConnectionsYield(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const conns, perConn = 100, 400
	backlog := bytes.Repeat(protocol.AppendFrame(nil, &protocol.Command{Code: codeQuery, Flag: protocol.FlagOneWay}), perConn)
	for name, isQuery := range map[string]bool{"inline": false, "queries": true} {
		t.Run(name, func(t *testing.T) {
			var arrived, executed atomic.Int32
			start, refreshing := make(chan struct{}), make(refreshes, conns*perConn)
			cfg := refreshing.config()
			cfg.Processors[codeQuery] = Processor{Query: isQuery, Handle: echo,
				Arrived: func(*Conn, *protocol.Command) { arrived.Add(1) },
				Inline: func(*Conn, *protocol.Command) (*protocol.Command, bool) {
					<-start
					for began := time.Now(); time.Since(began) < 25*time.Microsecond; {
					}
					executed.Add(1)
					return nil, true
				}}
			addr := serve(t, newTestServer(cfg))
			quiet := dial(t, addr)
			for range conns {
				dial(t, addr).write(backlog)
			}
			eventually(t, "all connections have work", func() bool {
				return arrived.Load() == conns*perConn || !isQuery && arrived.Load() == conns
			})
			close(start)
			go func() {
				for done := range refreshing {
					done(true)
				}
			}()
			quiet.send(&protocol.Command{Code: codeInline})
			quiet.mustReceive()
			if got := executed.Load(); got > conns*perConn/2 {
				t.Errorf("the request waited for %d of %d others", got, conns*perConn)
			}
			eventually(t, "all requests are executed", func() bool { return executed.Load() == conns*perConn })
			close(refreshing)
		})
	}
}

// TestSlowQueryMakesItsConnectionYield promises that a client of a cluster cannot avoid the queue of busy connections by sending its
// expensive queries one at a time.
func TestSlowQueryMakesItsConnectionYield(t *testing.T) {
	refreshing, conns := make(refreshes, 1), make(chan *Conn, 1)
	cfg := refreshing.config()
	cfg.Processors[codeQuery] = Processor{Query: true, Handle: echo, Inline: func(c *Conn, _ *protocol.Command) (*protocol.Command, bool) {
		for began := time.Now(); time.Since(began) < 2*timeSlice; {
		}
		conns <- c
		return protocol.NewResponse(protocol.Success, ""), true
	}}
	client := dial(t, serve(t, newTestServer(cfg)))
	client.send(&protocol.Command{Code: codeQuery})
	(<-refreshing)(true)
	client.mustReceive()
	c := <-conns
	c.srv.yielding.take(nil)
	client.send(&protocol.Command{Code: codeInline})
	eventually(t, "the busy connection waits", c.undecoded.Load)
	quiet := dial(t, c.raw.LocalAddr().String())
	quiet.send(&protocol.Command{Code: codeInline})
	quiet.mustReceive()
	if _, found := c.Unread(); !found {
		t.Error("the request of the busy connection does not count as unread")
	}
	c.srv.yielding.release()
	client.mustReceive()
}

// TestHostsTakeTurns promises that a busy connection of a broker does not wait for all busy connections of another host.
func TestHostsTakeTurns(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		const flood, brokers = 200, 5 // several brokers, because one can have the same hash as the flooding host
		s := newTestServer(ServerConfig{})
		s.yielding.take(nil)
		order := make(chan int, flood+brokers)
		for i := range flood + brokers {
			c := newTestConn(t, s, fmt.Sprint("10.0.0.", max(i+1, flood)))
			go func() { c.yield(); order <- i }()
			synctest.Wait()
		}
		s.yielding.release()
		synctest.Wait()
		for range flood / 2 {
			if <-order >= flood {
				return
			}
		}
		t.Error("the brokers waited for most connections of the other host")
	})
}

// waitsForTurn reports whether a new connection yields after its client has sent the given bytes.
func waitsForTurn(t *testing.T, cfg ServerConfig, sent []byte) (waits bool) {
	synctest.Test(t, func(*testing.T) {
		s := newTestServer(cfg)
		defer s.Close()
		s.yielding.take(nil)
		nc, client := net.Pipe()
		s.accept(connFrom{nc, "10.0.0.1"}, "")
		go func() { _, _ = client.Write(sent) }()
		synctest.Wait()
		waits = len(s.hosts.of("10.0.0.1")) > 0
	})
	return waits
}

// TestLargeFramesYield promises that a client cannot avoid the queue of busy connections with frames that do not fit into
// the read buffer.
func TestLargeFramesYield(t *testing.T) {
	for size, want := range map[int]bool{10: false, 2 * readBuffer: true} {
		frame := protocol.AppendFrame(nil, &protocol.Command{Code: codeEcho, Flag: protocol.FlagOneWay, Body: make([]byte, size)})
		if got := waitsForTurn(t, ServerConfig{}, bytes.Repeat(frame, 3)); got != want {
			t.Errorf("bodies of %d bytes: the connection yields: %v, want %v", size, got, want)
		}
	}
}

// TestHandshakesYield promises that TLS handshakes wait in the queue of busy connections, and new plain connections do not.
func TestHandshakesYield(t *testing.T) {
	g, err := tlsgate.New(tlsgate.Config{TLS: tlsgate.ServerTLS{SelfSigned: true}})
	if err != nil {
		t.Fatal(err)
	}
	for first, want := range map[byte]bool{0: false, 0x16: true} {
		sent := append([]byte{first, 3, 1, 1}, make([]byte, 50)...)
		if got := waitsForTurn(t, ServerConfig{Wrap: g.Wrap}, sent); got != want {
			t.Errorf("first byte %#x: the connection yields: %v, want %v", first, got, want)
		}
	}
}

func TestSingleSlowHeaderYields(t *testing.T) {
	req := &protocol.Command{Code: codeEcho, ExtFields: map[string]string{"a": string(bytes.Repeat([]byte("x"), slowHeader))}}
	if !waitsForTurn(t, ServerConfig{}, protocol.AppendFrame(nil, req)) {
		t.Error("the connection does not yield")
	}
}
