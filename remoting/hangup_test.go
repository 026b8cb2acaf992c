package remoting

import (
	"context"
	"net"
	"sync/atomic"
	"testing"

	"namesrv/internal/testutil/platform"
	"namesrv/remoting/protocol"
)

// codeWait is the code of requests that the server answers only when the test tells it to.
const codeWait protocol.Code = 7101

// TestAbandoned promises that the last event of a connection is Abandoned if the client has closed it while waiting for
// a response. If the client was not waiting for a response, the last event is Closed.
func TestAbandoned(t *testing.T) {
	large := protocol.NewResponse(protocol.Success, "")
	large.Body = make([]byte, protocol.MaxFrame-1000)
	tests := []struct {
		name string
		send []protocol.Command // requests that are not answered before the client closes the connection
		want string
	}{
		{"nothing", nil, "closed"},
		{"running", []protocol.Command{{Code: codeWait}}, "abandoned"},
		{"queued", []protocol.Command{{Code: codeWait, Flag: protocol.FlagOneWay}, {Code: codeWait}}, "abandoned"},
		{"answer unsent", []protocol.Command{{Code: codeLarge}}, "abandoned"},
		{"one-way", []protocol.Command{{Code: codeWait, Flag: protocol.FlagOneWay}}, "closed"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var events recorder
			release := make(chan struct{})
			s := newTestServer(ServerConfig{OnEvent: events.record, Processors: map[protocol.Code]Processor{
				codeEcho: {Handle: echo},
				codeWait: {Pool: NewPool("one", 1, 10), Handle: func(context.Context, *Conn, *protocol.Command) *protocol.Command {
					<-release
					return protocol.NewResponse(protocol.Success, "")
				}},
				codeLarge: {Handle: func(context.Context, *Conn, *protocol.Command) *protocol.Command { return large }},
			}})
			p := dial(t, serve(t, s))
			p.send(&protocol.Command{Code: codeEcho})
			p.mustReceive()
			for _, req := range tt.send {
				p.send(&req)
			}
			if tt.name == "answer unsent" {
				eventually(t, "the answer is being sent", func() bool { return s.MemoryUsed() > len(large.Body)/2 })
			}
			_ = p.nc.Close()
			events.await(t, "connected", tt.want)
			close(release)
		})
	}
}

// TestWithheldAnswerIsAbandoned promises that a client that gets no response, and closes the connection after its timeout,
// does not count as gone.
func TestWithheldAnswerIsAbandoned(t *testing.T) {
	var events recorder
	p := dial(t, serve(t, newTestServer(ServerConfig{OnEvent: events.record, Processors: map[protocol.Code]Processor{
		codeEcho: {Ordered: true, Handle: echo},
		codeWait: {Ordered: true, Handle: func(context.Context, *Conn, *protocol.Command) *protocol.Command { return nil }},
	}})))
	p.send(&protocol.Command{Code: codeWait}, &protocol.Command{Code: codeEcho})
	p.mustReceive()
	_ = p.nc.Close()
	events.await(t, "connected", "abandoned")
}

// TestAnsweredClientHasNotAbandoned promises that the last event of a connection is Closed if the client closes it as
// soon as it has read the response. At that moment, the server possibly does not know yet that it has sent the whole
// answer.
func TestAnsweredClientHasNotAbandoned(t *testing.T) {
	var closed, others atomic.Int32
	addr := serve(t, newTestServer(ServerConfig{Default: Processor{Handle: echo}, OnEvent: func(kind EventKind, _ *Conn) {
		switch kind {
		case Connected:
		case Closed:
			closed.Add(1)
		default:
			others.Add(1)
		}
	}}))
	const clients = 300
	for range clients {
		p := dial(t, addr)
		p.send(&protocol.Command{Code: codeEcho})
		p.mustReceive()
		_ = p.nc.Close()
	}
	eventually(t, "all connections ended", func() bool { return closed.Load()+others.Load() == clients })
	if n := others.Load(); n > 0 {
		t.Errorf("%d of %d connections were not closed by the client", n, clients)
	}
}

// TestClientIsThere promises that a handler can find out whether the client has hung up, even while unread requests are
// left on the connection.
func TestClientIsThere(t *testing.T) {
	platform.NeedUnix(t, "the state of a TCP connection")
	for name, hangUp := range map[string]func(*net.TCPConn) error{
		"closed": (*net.TCPConn).Close,
		"reset":  func(nc *net.TCPConn) error { _ = nc.SetLinger(0); return nc.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			conns := make(chan *Conn)
			s := newTestServer(ServerConfig{Default: Processor{Inline: func(c *Conn, _ *protocol.Command) (*protocol.Command, bool) {
				conns <- c
				<-conns // nothing is read from the connection until the test has finished
				return nil, true
			}, Handle: echo}})
			p := dial(t, serve(t, s))
			p.send(&protocol.Command{Code: codeEcho}, &protocol.Command{Code: codeEcho, Body: make([]byte, readBuffer+1000)})
			c := <-conns
			if !c.ClientIsThere() {
				t.Error("the client is gone before it has hung up")
			}
			if err := hangUp(p.nc.(*net.TCPConn)); err != nil {
				t.Fatal(err)
			}
			eventually(t, "the client is gone", func() bool { return !c.ClientIsThere() })
			_ = c.Close()
			if c.ClientIsThere() {
				t.Error("the client is there after this server has closed the connection")
			}
			conns <- nil
		})
	}
}

// TestLargeOrderedRequestDoesNotPauseItsConnection promises that the server reads the heartbeats of a broker while its
// large registration waits.
func TestLargeOrderedRequestDoesNotPauseItsConnection(t *testing.T) {
	g := newGate()
	defer close(g.open)
	p := dial(t, serve(t, newTestServer(ServerConfig{HighWater: 64 << 10, Processors: map[protocol.Code]Processor{
		codeEcho: {Inline: inlineEcho, Handle: echo},
		codeWait: {Ordered: true, Handle: g.handle},
	}})))
	p.send(&protocol.Command{Code: codeWait, Body: make([]byte, 128<<10)})
	<-g.entered
	p.send(&protocol.Command{Code: codeEcho})
	p.mustReceive()
}
