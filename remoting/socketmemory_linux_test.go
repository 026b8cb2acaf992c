package remoting

import (
	"bytes"
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"namesrv/remoting/protocol"
)

// requestWithoutReading sends a request whose answer fits into the kernel of the server, but not into that of the client.
// It returns when the answer has begun to arrive, or the server has closed the connection.
func requestWithoutReading(t *testing.T, addr string) *peer {
	t.Helper()
	d := net.Dialer{Control: func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) { _ = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, 1) })
	}}
	nc, err := d.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = nc.Close() })
	p := &peer{t: t, nc: nc}
	p.send(&protocol.Command{Body: bytes.Repeat([]byte("x"), maxInKernel/2)})
	_ = nc.SetReadDeadline(time.Now().Add(10 * time.Second))
	_, _ = nc.Read(make([]byte, 1))
	return p
}

// TestBuffersInTheKernelAreLimited promises that the server closes connections whose answers wait in the kernel, although
// these answers take no memory in the server itself. Other connections stay open.
func TestBuffersInTheKernelAreLimited(t *testing.T) {
	const limit, many = 1 << 20, 100
	s := newTestServer(ServerConfig{Default: Processor{Handle: echo}, Memory: limit})
	s.largeBuffers.max = many // so that only the measurements close connections
	addr := serve(t, s)
	idle := dial(t, addr)
	for range many {
		requestWithoutReading(t, addr)
	}
	eventually(t, "the remaining answers fit into the limit", func() bool { return s.Conns() <= 1+limit/(maxInKernel/2) })
	idle.send(&protocol.Command{})
	idle.mustReceive()
}

// TestSmallSocketsStayOpen promises that a client with a few bytes in the kernel keeps its connection, although it has been
// inactive for longer than those that fill the buffers.
func TestSmallSocketsStayOpen(t *testing.T) {
	reading, block := make(chan *Conn, 1), make(chan struct{})
	defer close(block)
	s := newTestServer(ServerConfig{Default: Processor{Handle: echo, Arrived: func(c *Conn, req *protocol.Command) {
		if req.Code == codeEcho {
			reading <- c
			<-block
		}
	}}})
	addr := serve(t, s)
	broker := dial(t, addr)
	broker.send(&protocol.Command{Code: codeEcho})
	small := <-reading
	broker.send(&protocol.Command{})
	for range 10 {
		requestWithoutReading(t, addr)
	}
	eventually(t, "the request waits in the kernel", func() bool { return hasUnread(small.raw) })
	s.closeFullSockets(maxInKernel)
	eventually(t, "most connections have ended", func() bool { return s.Conns() <= 3 })
	if !small.IsOpen() {
		t.Error("the connection with one small request was closed")
	}
}

// TestLinkHoldsLittleInTheKernel covers an invented broker that reads no notices.
func TestLinkHoldsLittleInTheKernel(t *testing.T) {
	l := listen(t)
	defer l.Close()
	nc := dial(t, l.Addr().String()).nc
	defer limitLink(nc)()
	_ = nc.SetWriteDeadline(time.Now().Add(100 * time.Millisecond))
	_, _ = nc.Write(make([]byte, 8<<20))
	if held := socketMemory(nc); held > 8*linkBuffer {
		t.Errorf("the kernel holds %d bytes", held)
	}
}

// TestClosedConnectionLeavesNothingInTheKernel promises that the kernel drops the unsent answers of a connection that
// the server has closed. The client sees this as a reset.
func TestClosedConnectionLeavesNothingInTheKernel(t *testing.T) {
	for name, end := range map[string]func(*peer){
		"malformed frame": func(p *peer) { p.write([]byte{0, 0, 0, 0}) },
		"half closed":     func(p *peer) { _ = p.nc.(*net.TCPConn).CloseWrite() },
	} {
		s := newTestServer(ServerConfig{Default: Processor{Handle: echo}})
		p := requestWithoutReading(t, serve(t, s))
		end(p)
		eventually(t, "the connection has ended", func() bool { return s.Conns() == 0 })
		if n, err := io.Copy(io.Discard, p.nc); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("%s: read %d more bytes, then %v; want a reset", name, n, err)
		}
	}
}

// TestResetIsNoDisconnect promises that a connection which the server resets does not look as if its client had died.
func TestResetIsNoDisconnect(t *testing.T) {
	ended := make(chan EventKind, 1)
	s := newTestServer(ServerConfig{Default: Processor{Handle: echo}, OnEvent: func(kind EventKind, _ *Conn) {
		if kind != Connected {
			ended <- kind
		}
	}})
	requestWithoutReading(t, serve(t, s))
	c := s.openConns()[0]
	c.reset()
	if bytes := socketMemory(c.raw); bytes > 0 {
		t.Errorf("the kernel still holds %d bytes", bytes)
	}
	if kind := <-ended; kind != Evicted {
		t.Errorf("the connection has ended as %v, want %v", kind, Evicted)
	}
}

// TestWritersMeasureTheKernel promises that the buffers in the kernel stay limited even if the timer for measurements
// never fires.
func TestWritersMeasureTheKernel(t *testing.T) {
	const limit, many = 1 << 20, 100
	s := newTestServer(ServerConfig{Default: Processor{Handle: echo}, Memory: limit})
	s.largeBuffers.max = many // so that only the measurements close connections
	s.startLimits.Do(func() {})
	addr := serve(t, s)
	for range many {
		requestWithoutReading(t, addr)
	}
	total := int64(0)
	for _, c := range s.openConns() {
		total += socketMemory(c.raw)
	}
	if total > 2*limit {
		t.Errorf("the kernel holds %d bytes, but the limit is %d", total, limit)
	}
}
