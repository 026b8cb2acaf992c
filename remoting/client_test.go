package remoting

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/internal/util/sysio"
	"namesrv/remoting/protocol"
)

func newTestClient(t testing.TB, cfg ClientConfig) *Client {
	t.Helper()
	c := NewClient(cfg)
	t.Cleanup(c.Close)
	return c
}

// blackHole starts a server that accepts connections and never answers.
func blackHole(t testing.TB) (addr string, conns <-chan net.Conn) {
	t.Helper()
	l := listen(t)
	accepted := make(chan net.Conn, 100)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			nc, err := l.Accept()
			if err != nil {
				return
			}
			t.Cleanup(func() { _ = nc.Close() })
			accepted <- nc
		}
	}()
	t.Cleanup(func() {
		_ = l.Close()
		<-done
	})
	return l.Addr().String(), accepted
}

func TestInvokeSync(t *testing.T) {
	addr := serve(t, newTestServer(ServerConfig{Processors: testProcessors()}))
	c := newTestClient(t, ClientConfig{})
	for _, serialize := range []protocol.SerializeType{protocol.JSON, protocol.RocketMQ} {
		t.Run(serialize.String(), func(t *testing.T) {
			req := &protocol.Command{Code: codeEcho, Serialize: serialize, ExtFields: map[string]string{"a": "1"}, Body: bytes.Repeat([]byte("b"), 200000)}
			got, err := c.InvokeSync(t.Context(), addr, req)
			if err != nil {
				t.Fatal(err)
			}
			if !bytes.Equal(req.Body, got.Body) || !cmp.Equal(req.ExtFields, got.ExtFields) {
				t.Errorf("answer with %d bytes, fields %v", len(got.Body), got.ExtFields)
			}
			if req.Opaque != 0 {
				t.Error("the request was changed")
			}
		})
	}
}

// TestConcurrentCalls promises that concurrent calls share one connection, and that each gets its own response in
// whatever order the responses arrive.
func TestConcurrentCalls(t *testing.T) {
	var connected atomic.Int64
	addr := serve(t, newTestServer(ServerConfig{
		Processors: testProcessors(),
		OnEvent: func(kind EventKind, _ *Conn) {
			if kind == Connected {
				connected.Add(1)
			}
		},
	}))
	c := newTestClient(t, ClientConfig{})
	var wg sync.WaitGroup
	for i := range 50 {
		wg.Go(func() {
			for j := range 20 {
				code := []protocol.Code{codeEcho, codeInline}[j%2]
				want := fmt.Sprint(i, "/", j)
				got, err := c.InvokeSync(t.Context(), addr, &protocol.Command{Code: code, Body: []byte(want)})
				if err != nil || string(got.Body) != want {
					t.Errorf("got %v, %v, want %s", got, err, want)
				}
			}
		})
	}
	wg.Wait()
	if n := connected.Load(); n != 1 {
		t.Errorf("%d connections were made", n)
	}
}

func TestInvokeOneway(t *testing.T) {
	got := make(chan *protocol.Command, 1)
	addr := serve(t, newTestServer(ServerConfig{Default: Processor{
		Handle: func(_ context.Context, _ *Conn, req *protocol.Command) *protocol.Command {
			got <- req
			return nil
		},
	}}))
	c := newTestClient(t, ClientConfig{})
	if err := c.InvokeOneway(t.Context(), addr, &protocol.Command{Code: 905}); err != nil {
		t.Fatal(err)
	}
	if req := <-got; req.Code != 905 || !req.OneWay() {
		t.Errorf("got %+v", req)
	}
}

func TestCallsFail(t *testing.T) {
	hole, conns := blackHole(t)
	closed := listen(t)
	_ = closed.Close()
	tests := []struct {
		name string
		addr string
		want error // expected error; nil means any error
		ctx  func(t *testing.T) context.Context
		then func(c *Client)
	}{
		{"nobody listens", closed.Addr().String(), sysio.ECONNREFUSED, nil, nil},
		{"no answer", hole, context.DeadlineExceeded, nil, nil},
		{
			"no answer before the context's deadline", hole, context.DeadlineExceeded,
			func(t *testing.T) context.Context {
				ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
				t.Cleanup(cancel)
				return ctx
			}, nil,
		},
		{
			"the context is cancelled", hole, context.Canceled,
			func(t *testing.T) context.Context {
				ctx, cancel := context.WithCancel(t.Context())
				time.AfterFunc(20*time.Millisecond, cancel)
				return ctx
			}, nil,
		},
		{
			"the context is over", hole, context.Canceled,
			func(t *testing.T) context.Context {
				ctx, cancel := context.WithCancel(t.Context())
				cancel()
				return ctx
			}, nil,
		},
		{"the connection breaks", hole, nil, nil, func(*Client) { _ = (<-conns).Close() }},
		{
			"the peer sends garbage", hole, protocol.ErrFrame, nil,
			func(*Client) { _, _ = (<-conns).Write([]byte("garbage")) },
		},
		{"the client closes", hole, ErrClientClosed, nil, func(c *Client) { <-conns; c.Close() }},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			for len(conns) > 0 {
				<-conns
			}
			c := newTestClient(t, ClientConfig{Timeout: 300 * time.Millisecond})
			ctx := t.Context()
			if tt.ctx != nil {
				ctx = tt.ctx(t)
			}
			if tt.then != nil {
				go tt.then(c)
			}
			resp, err := c.InvokeSync(ctx, tt.addr, &protocol.Command{Code: 1})
			if err == nil || tt.want != nil && !errors.Is(err, tt.want) {
				t.Errorf("got %v, %v, want %v", resp, err, tt.want)
			}
		})
	}
}

// TestBrokenConnectionFailsAllAndIsReplaced promises that all calls on a broken connection fail immediately, and that
// the next call opens a new connection.
func TestBrokenConnectionFailsAllAndIsReplaced(t *testing.T) {
	addr, conns := blackHole(t)
	c := newTestClient(t, ClientConfig{Timeout: time.Minute})
	errs := make(chan error, 20)
	for range cap(errs) {
		go func() {
			_, err := c.InvokeSync(t.Context(), addr, &protocol.Command{})
			errs <- err
		}()
	}
	first := <-conns
	eventually(t, "all calls waiting", func() bool { return waitingCalls(c) == 20 })
	_ = first.Close()
	for range 20 {
		if err := <-errs; kindOf(err, Closed) != Closed {
			t.Errorf("got %v", err)
		}
	}
	if err := c.InvokeOneway(t.Context(), addr, &protocol.Command{}); err != nil {
		t.Errorf("after the break: %v", err)
	}
	<-conns
}

func waitingCalls(c *Client) (n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range c.links {
		l.calls.Range(func(any, any) bool { n++; return true })
	}
	return n
}

// TestLateResponseIsIgnored promises that a response after the timeout does not affect later calls.
func TestLateResponseIsIgnored(t *testing.T) {
	g := newGate()
	p := testProcessors()
	p[1] = Processor{Handle: g.handle}
	addr := serve(t, newTestServer(ServerConfig{Processors: p}))
	c := newTestClient(t, ClientConfig{Timeout: 30 * time.Millisecond})
	if _, err := c.InvokeSync(t.Context(), addr, &protocol.Command{Code: 1}); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("got %v", err)
	}
	close(g.open)
	c.cfg.Timeout = time.Minute
	got, err := c.InvokeSync(t.Context(), addr, &protocol.Command{Code: codeEcho, Body: []byte("next")})
	if err != nil || string(got.Body) != "next" {
		t.Errorf("got %v, %v", got, err)
	}
}

// TestDialOnce promises that concurrent calls wait for the same new connection. If it cannot be established, all of
// them fail, and the next call tries again.
func TestDialOnce(t *testing.T) {
	var dials atomic.Int64
	release := make(chan struct{})
	refused := errors.New("refused")
	c := newTestClient(t, ClientConfig{Dial: func(ctx context.Context, _ string) (net.Conn, error) {
		dials.Add(1)
		select {
		case <-release:
		case <-ctx.Done():
		}
		return nil, refused
	}})
	errs := make(chan error, 10)
	for range 10 {
		go func() { errs <- c.InvokeOneway(t.Context(), "a:1", &protocol.Command{}) }()
	}
	eventually(t, "all calls under way", func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.links[linkKey{addr: "a:1"}] != nil && c.links[linkKey{addr: "a:1"}].users == 10 && dials.Load() == 1
	})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := c.InvokeOneway(ctx, "a:1", &protocol.Command{}); !errors.Is(err, context.Canceled) {
		t.Errorf("a cancelled call: %v", err)
	}
	close(release)
	for range 10 {
		if err := <-errs; !errors.Is(err, refused) {
			t.Errorf("got %v", err)
		}
	}
	before := dials.Load()
	_ = c.InvokeOneway(t.Context(), "a:1", &protocol.Command{})
	if dials.Load() != before+1 {
		t.Error("a failed attempt was not repeated")
	}
}

func TestCloseInterruptsDial(t *testing.T) {
	dialing := make(chan struct{})
	c := newTestClient(t, ClientConfig{Timeout: time.Hour, Dial: func(ctx context.Context, _ string) (net.Conn, error) {
		close(dialing)
		<-ctx.Done()
		return nil, ctx.Err()
	}})
	got := make(chan error, 1)
	go func() { got <- c.InvokeOneway(t.Context(), "a:1", &protocol.Command{}) }()
	<-dialing
	c.Close()
	if err := <-got; !errors.Is(err, ErrClientClosed) {
		t.Errorf("got %v", err)
	}
}

func TestIdleClientConnectionIsClosed(t *testing.T) {
	var events recorder
	addr := serve(t, newTestServer(ServerConfig{Processors: testProcessors(), OnEvent: events.record}))
	c := newTestClient(t, ClientConfig{IdleTimeout: 50 * time.Millisecond})
	for range 2 {
		events.reset()
		if _, err := c.InvokeSync(t.Context(), addr, &protocol.Command{Code: codeEcho}); err != nil {
			t.Fatal(err)
		}
		events.await(t, "connected", "closed")
	}
}

// TestUnusedConnectionsMakeRoom promises that a client closes unused connections when it has called many addresses.
func TestUnusedConnectionsMakeRoom(t *testing.T) {
	s := newTestServer(ServerConfig{Processors: testProcessors()})
	_, port, _ := net.SplitHostPort(serve(t, s))
	c := newTestClient(t, ClientConfig{})
	for i := range maxLinks + 10 {
		addr := fmt.Sprintf("127.0.0.1:%0*s", len(port)+i, port) // with leading zeros in the port, the client takes the same address for a new one
		if _, err := c.InvokeSync(t.Context(), addr, &protocol.Command{Code: codeEcho}); err != nil {
			t.Fatal(err)
		}
	}
	eventually(t, "old connections closed", func() bool { return s.Conns() <= maxLinks })
}

func BenchmarkInvokeSync(b *testing.B) {
	addr := serve(b, newTestServer(ServerConfig{Processors: testProcessors()}))
	c := newTestClient(b, ClientConfig{})
	req := &protocol.Command{Code: codeInline, ExtFields: map[string]string{"topic": "load-topic-00042"}}
	b.ReportAllocs()
	b.SetParallelism(16)
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			if _, err := c.InvokeSync(b.Context(), addr, req); err != nil {
				b.Error(err)
			}
		}
	})
}

func TestBusyConnectionsAreLimited(t *testing.T) {
	c := NewClient(ClientConfig{Timeout: time.Minute, Dial: func(ctx context.Context, _ string) (net.Conn, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}})
	defer c.Close()
	for i := range maxLinks + 1 {
		if _, err := c.acquire(linkKey{addr: strconv.Itoa(i)}); errors.Is(err, ErrClientBusy) != (i == maxLinks) {
			t.Fatalf("connection %d: %v", i+1, err)
		}
	}
}

func TestIPv6AddressWithoutBrackets(t *testing.T) {
	dialed := make(chan string, 1)
	c := newTestClient(t, ClientConfig{Dial: func(_ context.Context, addr string) (net.Conn, error) {
		dialed <- addr
		return nil, sysio.ECONNREFUSED
	}})
	for addr, want := range map[string]string{
		"fd00::1:10911": "[fd00::1]:10911", "0:0:0:0:0:0:0:1:2": "[0:0:0:0:0:0:0:1]:2", "fe80::1%eth0:2": "[fe80::1%eth0]:2",
		"[::1]:2": "[::1]:2", "10.0.0.1:2": "10.0.0.1:2", "broker-a:2": "broker-a:2", "no port": "no port",
	} {
		err := c.InvokeOneway(t.Context(), addr, &protocol.Command{})
		if got := <-dialed; got != want || !errors.Is(err, sysio.ECONNREFUSED) {
			t.Errorf("%s: dialed %s with the error %v, want %s", addr, got, err, want)
		}
	}
}

// TestNoReuseSharesNoConnection checks that a call cannot inherit the stalled connection of an overlapping one.
func TestNoReuseSharesNoConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var dials atomic.Int32
		client := NewClient(ClientConfig{NoReuse: true, Dial: func(ctx context.Context, _ string) (net.Conn, error) {
			dials.Add(1)
			<-ctx.Done()
			return nil, ctx.Err()
		}})
		defer client.Close()
		for range 2 {
			go client.InvokeSync(t.Context(), "broker:1", new(protocol.Command))
		}
		synctest.Wait()
		if got := dials.Load(); got != 2 {
			t.Errorf("two calls opened %d connections", got)
		}
	})
}
