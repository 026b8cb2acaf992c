package remoting

import (
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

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
// about it. A connection gets a larger buffer by sending a large request.
func TestReceiveBuffersHaveFixedSizes(t *testing.T) {
	addr, blocked := blockedServer(t, ServerConfig{})
	broker := dial(t, addr)
	sendLargeRequest(broker)
	if held := fillReceiveBuffer(broker, blocked); held < largeReceiveBuffer/4 || held > 2*largeReceiveBuffer {
		t.Errorf("the kernel holds %d bytes after a large request, want about %d", held, largeReceiveBuffer)
	}
	if held := fillReceiveBuffer(dial(t, addr), blocked); held > 2*smallReceiveBuffer {
		t.Errorf("the kernel holds %d bytes for a new connection", held)
	}
}

// TestLargeBuffersMakeRoom promises that the number of large buffers is limited, and that clients which keep them can
// neither prevent the large requests of others nor displace a broker.
func TestLargeBuffersMakeRoom(t *testing.T) {
	const fitting = 8
	s := newTestServer(ServerConfig{Default: Processor{Handle: echo}, Memory: 2 * fitting * largeReceiveBuffer})
	addr := serve(t, s)
	broker := dial(t, addr)
	sendLargeRequest(broker)
	s.openConns()[0].Keep()
	for range 3 * fitting {
		sendLargeRequest(dial(t, addr))
	}
	eventually(t, "the oldest connections have ended", func() bool { return s.Conns() == fitting })
	sendLargeRequest(broker)
}

// TestGivingUpALargeRequestIsNoDisconnect promises that a client does not look dead if it gives up in the middle of a large
// request, and that this request counts as a sign of life.
func TestGivingUpALargeRequestIsNoDisconnect(t *testing.T) {
	var arrived atomic.Bool
	ended := make(chan EventKind, 1)
	p := dial(t, serve(t, newTestServer(ServerConfig{
		Processors: map[protocol.Code]Processor{codeEcho: {Handle: echo, Arrived: func(*Conn, *protocol.Command) { arrived.Store(true) }}},
		OnEvent: func(kind EventKind, _ *Conn) {
			if kind != Connected {
				ended <- kind
			}
		},
	})))
	p.write(protocol.AppendFrame(nil, &protocol.Command{Code: codeEcho, Body: make([]byte, 2*largeRequest)})[:largeRequest])
	_ = p.nc.Close()
	if kind := <-ended; kind != Abandoned || !arrived.Load() {
		t.Errorf("the connection has ended as %v, want %v; request reported: %v", kind, Abandoned, arrived.Load())
	}
}

// TestLargePacketsAreDropped promises that the filter of limitPackets is inherited, and can be removed.
func TestLargePacketsAreDropped(t *testing.T) {
	l := listen(t)
	defer l.Close()
	limitPackets(l, 100)
	p := dial(t, l.Addr().String())
	nc, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	p.write(make([]byte, 100))
	eventually(t, "the small packet has arrived", func() bool { return queued(nc, unix.SIOCINQ) == 100 })
	p.write(make([]byte, 200)) // on a loopback address, an accepted packet normally arrives before the write returns
	if got := queued(nc, unix.SIOCINQ); got != 100 {
		t.Errorf("%d bytes have arrived, want 100", got)
	}
	removePacketLimit(nc)
	eventually(t, "the repeated packet has arrived", func() bool { return queued(nc, unix.SIOCINQ) == 300 })
}
