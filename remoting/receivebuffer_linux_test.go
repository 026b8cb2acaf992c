package remoting

import (
	"bytes"
	"testing"
	"time"

	"namesrv/remoting/protocol"
)

// blockedServer returns a server that stops reading from a connection at its first request with the code codeWait, like
// one that gets no CPU. The channel returns these connections.
func blockedServer(t *testing.T, cfg ServerConfig) (addr string, blocked <-chan *Conn) {
	conns := make(chan *Conn, 10)
	cfg.Default = Processor{Handle: echo, Arrived: func(c *Conn, req *protocol.Command) {
		if req.Code == codeWait {
			conns <- c
			<-t.Context().Done()
		}
	}}
	return serve(t, newTestServer(cfg)), conns
}

// fillReceiveBuffer sends as much as the kernel of a blockedServer takes, and returns the memory of that buffer.
func fillReceiveBuffer(p *peer, blocked <-chan *Conn) int64 {
	p.send(&protocol.Command{Code: codeWait})
	c := <-blocked
	_ = p.nc.SetWriteDeadline(time.Now().Add(300 * time.Millisecond))
	_, _ = p.nc.Write(make([]byte, 16<<20))
	return socketMemory(c.raw)
}

func sendLargeRequest(p *peer) {
	p.send(&protocol.Command{Body: make([]byte, 100<<10)})
	p.mustReceive()
}

// TestReceiveBuffersHaveFixedSizes promises that the kernel holds little for a connection, even if the server does nothing
// about it. Only a limited number of connections can get a larger buffer, by sending a large request.
func TestReceiveBuffersHaveFixedSizes(t *testing.T) {
	addr, blocked := blockedServer(t, ServerConfig{Memory: 3 * largeReceiveBuffer}) // enough for one large buffer
	first := dial(t, addr)
	sendLargeRequest(first)
	second := dial(t, addr) // the server has set the options of its listener by now
	sendLargeRequest(second)
	if held := fillReceiveBuffer(dial(t, addr), blocked); held > 2*smallReceiveBuffer {
		t.Errorf("the kernel holds %d bytes for a new connection", held)
	}
	if held := fillReceiveBuffer(first, blocked); held < largeReceiveBuffer/4 || held > 2*largeReceiveBuffer {
		t.Errorf("the kernel holds %d bytes after a large request, want about %d", held, largeReceiveBuffer)
	}
	if held := fillReceiveBuffer(second, blocked); held > 2*smallReceiveBuffer {
		t.Errorf("the kernel holds %d bytes, although all large buffers are in use", held)
	}
}

// TestGivingUpOnASmallBufferIsNoDisconnect promises that a client does not look dead if it gives up a large request for
// which the server had no large buffer. The buffer of a closed connection must be available again.
func TestGivingUpOnASmallBufferIsNoDisconnect(t *testing.T) {
	ended := make(chan EventKind, 3)
	addr, _ := blockedServer(t, ServerConfig{Memory: 3 * largeReceiveBuffer, OnEvent: func(kind EventKind, _ *Conn) {
		if kind != Connected {
			ended <- kind
		}
	}})
	giveUp := func(p *peer, want EventKind) {
		t.Helper()
		frame := protocol.AppendFrame(nil, &protocol.Command{Body: bytes.Repeat([]byte("x"), 2*largeRequest)})
		p.write(frame[:largeRequest])
		_ = p.nc.Close()
		if kind := <-ended; kind != want {
			t.Errorf("the connection has ended as %v, want %v", kind, want)
		}
	}
	holder := dial(t, addr)
	sendLargeRequest(holder)
	giveUp(dial(t, addr), Evicted)
	_ = holder.nc.Close()
	<-ended
	giveUp(dial(t, addr), Closed)
}
