package remoting

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/remoting/protocol"
	"namesrv/test/simulator/network"
)

const codeEcho protocol.Code = 7001

// echo is a handler that answers with the body and the fields of the request.
func echo(_ context.Context, _ *Conn, req *protocol.Command) *protocol.Command {
	resp := protocol.NewResponse(protocol.Success, "")
	resp.Body, resp.ExtFields = bytes.Clone(req.Body), req.ExtFields
	return resp
}

func inlineEcho(c *Conn, req *protocol.Command) (*protocol.Command, bool) {
	return echo(context.Background(), c, req), true
}

func listen(tb testing.TB) net.Listener {
	tb.Helper()
	var tcp net.ListenConfig
	tcp.SetMultipathTCP(false) // as in the real server; Multipath TCP lacks some socket options
	l, err := tcp.Listen(tb.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	return l
}

// newTestServer returns a server with the given configuration. It sets required fields that are missing in cfg.
func newTestServer(cfg ServerConfig) *Server {
	shared := NewPool("shared", 8, 10000)
	cfg.Processors = maps.Clone(cfg.Processors)
	for code, p := range cfg.Processors {
		p.Pool = cmp.Or(p.Pool, shared)
		cfg.Processors[code] = p
	}
	cfg.Default.Pool = cmp.Or(cfg.Default.Pool, shared)
	if cfg.Default.Handle == nil {
		cfg.Default.Handle = func(context.Context, *Conn, *protocol.Command) *protocol.Command {
			return protocol.NewResponse(protocol.RequestCodeNotSupported, "")
		}
	}
	if cfg.Idle == nil {
		cfg.Idle = func() time.Duration { return 2 * time.Minute }
	}
	if cfg.OnEvent == nil {
		cfg.OnEvent = func(EventKind, *Conn) {}
	}
	if cfg.OnRequest == nil {
		cfg.OnRequest = func(_, _ protocol.Code, _ time.Duration) {}
	}
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	cfg.Memory = cmp.Or(cfg.Memory, DefaultMemory)
	return NewServer(cfg)
}

// serve runs a server on a free port until the test ends, and returns its address.
func serve(tb testing.TB, s *Server) string {
	tb.Helper()
	l := listen(tb)
	done := make(chan error, 1)
	go func() { done <- s.Serve(l) }()
	tb.Cleanup(func() {
		s.Close()
		if err := <-done; !errors.Is(err, ErrServerClosed) {
			tb.Errorf("Serve returned %v", err)
		}
	})
	return l.Addr().String()
}

// peer is a client that sends and receives single frames.
type peer struct {
	t  testing.TB
	nc net.Conn
	in *frameReader
}

func dial(t testing.TB, addr string) *peer {
	t.Helper()
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = nc.Close() })
	return &peer{t: t, nc: nc, in: newFrameReader(nc, protocol.MaxFrame)}
}

// dialSimulated runs a server on an in-memory network and connects to it, for tests in a synctest bubble.
func dialSimulated(t *testing.T, s *Server) *peer {
	t.Helper()
	const addr = "server:9876"
	host := network.New(1).AddHost("server", 0).Start()
	l, err := host.Listen(net.ListenConfig{}, addr)
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = s.Serve(l) }()
	t.Cleanup(func() {
		s.Close()
		host.Vanish()
	})
	nc, err := host.Dial(t.Context(), addr)
	if err != nil {
		t.Fatal(err)
	}
	return &peer{t: t, nc: nc, in: newFrameReader(nc, protocol.MaxFrame)}
}

func (p *peer) write(b []byte) {
	p.t.Helper()
	if _, err := p.nc.Write(b); err != nil {
		p.t.Fatal(err)
	}
}

func (p *peer) send(cmds ...*protocol.Command) {
	p.t.Helper()
	var b []byte
	for _, cmd := range cmds {
		b = protocol.AppendFrame(b, cmd)
	}
	p.write(b)
}

// receive returns the next answer, or the error of reading. It waits at most 10 s.
func (p *peer) receive() (*protocol.Command, error) {
	_ = p.nc.SetReadDeadline(time.Now().Add(10 * time.Second))
	for {
		frame, owned, err := p.in.next()
		if err != nil {
			return nil, err
		}
		if frame != nil {
			cmd := new(protocol.Command)
			return cmd, decode(cmd, frame, owned)
		}
		if _, err := p.in.fill(); err != nil {
			return nil, err
		}
	}
}

func (p *peer) mustReceive() *protocol.Command {
	p.t.Helper()
	cmd, err := p.receive()
	if err != nil {
		p.t.Fatal(err)
	}
	return cmd
}

// mustEnd fails the test unless the server closes the connection without another answer.
func (p *peer) mustEnd() {
	p.t.Helper()
	cmd, err := p.receive()
	if err == nil {
		p.t.Fatalf("got %+v, want the connection closed", cmd)
	}
	var timeout net.Error
	if errors.As(err, &timeout) && timeout.Timeout() {
		p.t.Fatal("the connection is still open")
	}
}

// eventually waits until cond returns true.
func eventually(t testing.TB, what string, cond func() bool) {
	t.Helper()
	deadline := time.Now().Add(10 * time.Second)
	for !cond() {
		if time.Now().After(deadline) {
			t.Fatalf("not in time: %s", what)
		}
		time.Sleep(time.Millisecond)
	}
}
