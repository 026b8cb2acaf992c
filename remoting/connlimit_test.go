package remoting

import (
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"namesrv/remoting/protocol"
)

// connFrom is a connection whose method RemoteAddr returns the given IP address, whatever the real address is.
type connFrom struct {
	net.Conn
	ip string
}

func (f connFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(f.ip), Port: 1} }

// newTestConn returns a connection that the server has accepted from the given address. The server does not read from
// it.
func newTestConn(t *testing.T, s *Server, ip string) *Conn {
	t.Helper()
	nc, other := net.Pipe()
	t.Cleanup(func() { _ = nc.Close(); _ = other.Close() })
	c := newConn(s, connFrom{nc, ip})
	s.conns[c] = struct{}{}
	return c
}

// TestOrderOfEvictions checks the order in which the server closes connections to make room for new ones. The type
// connLimit explains this order. All connections come from one address, as behind NAT.
func TestOrderOfEvictions(t *testing.T) {
	const limit = 64 * 10
	s := newTestServer(ServerConfig{MaxConns: limit})
	conn := func(rank int, idle int64) *Conn {
		c := newTestConn(t, s, "10.0.0.1")
		c.hasRequested.Store(rank >= rankClient)
		c.keeping.Store(rank == rankKept)
		c.active.Store(-idle)
		return c
	}
	broker, busy, idle, silent := conn(rankKept, 99), conn(rankClient, 5), conn(rankClient, 50), conn(rankSilent, 9)
	s.lastID.Add(limit / 8)
	newcomer := conn(rankSilent, 1)
	var got []uint64
	for _, v := range s.victims() {
		got = append(got, v.conn.id)
	}
	if want := []uint64{silent.id, idle.id, busy.id, newcomer.id, broker.id}; !slices.Equal(got, want) {
		t.Errorf("the connections are closed in the order %v, want %v", got, want)
	}
}

// TestNewConnectionsReplaceSilentOnes promises that, when the maximum number of connections is open, the server makes
// room for each new one by closing a connection whose client has not sent a request yet.
func TestNewConnectionsReplaceSilentOnes(t *testing.T) {
	const limit = 4
	var connected, evicted atomic.Int32
	onEvent := func(kind EventKind, _ *Conn) {
		switch kind {
		case Connected:
			connected.Add(1)
		case Evicted:
			evicted.Add(1)
		}
	}
	s := newTestServer(ServerConfig{MaxConns: limit, OnEvent: onEvent, Default: Processor{Handle: echo}})
	addr := serve(t, s)
	used := dial(t, addr)
	used.send(&protocol.Command{Code: codeEcho})
	used.mustReceive()
	for range 3 * limit {
		before := connected.Load()
		dial(t, addr)
		// A connection that is evicted before its first event has no events at all.
		eventually(t, "the connection opened", func() bool { return connected.Load() > before })
	}
	fresh := dial(t, addr)
	for _, p := range []*peer{used, fresh} {
		p.send(&protocol.Command{Code: codeEcho})
		p.mustReceive()
	}
	eventually(t, "the others evicted", func() bool { return s.Conns() <= limit && evicted.Load() > 0 })
}

// TestFirstRequestMustComeSoon promises that a connection is closed if its first request takes too long, even if bytes
// keep arriving. The time counts from the first byte, so a client that has not sent anything yet is not affected.
func TestFirstRequestMustComeSoon(t *testing.T) {
	const soon = 200 * time.Millisecond
	var events recorder
	s := newTestServer(ServerConfig{FirstRequest: soon, OnEvent: events.record, Default: Processor{Handle: echo}})
	addr := serve(t, s)
	silent, trickling, good := dial(t, addr), dial(t, addr), dial(t, addr)
	good.send(&protocol.Command{Code: codeEcho})
	good.mustReceive()
	frame := protocol.AppendFrame(nil, &protocol.Command{Code: codeEcho, Body: make([]byte, 1000)})
	tick := time.NewTicker(soon / 10)
	defer tick.Stop()
	for _, b := range frame {
		if _, err := trickling.nc.Write([]byte{b}); err != nil {
			break
		}
		<-tick.C
	}
	trickling.mustEnd()
	for _, p := range []*peer{good, silent} {
		p.send(&protocol.Command{Code: codeEcho})
		p.mustReceive()
	}
	events.await(t, "connected", "connected", "connected", "idle")
}

// TestHandshakeMayWaitForItsTurn lets the deadline of a handshake pass, and restarts it.
func TestHandshakeMayWaitForItsTurn(t *testing.T) {
	wrap := func(nc net.Conn) (net.Conn, error) {
		next := make([]byte, 1)
		_, _ = nc.Read(next)
		_, _ = nc.Read(next) // until the deadline
		nc.(interface{ RestartDeadline() }).RestartDeadline()
		_, _ = nc.Write(next)
		_, err := nc.Read(next)
		return nc, err
	}
	s := newTestServer(ServerConfig{FirstRequest: time.Second, Default: Processor{Handle: echo}, Wrap: wrap})
	p := dial(t, serve(t, s))
	p.write([]byte{0})
	if _, err := p.nc.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	p.write([]byte{0})
	p.send(&protocol.Command{Code: codeEcho})
	p.mustReceive()
}

func TestUnfinishedHandshakeIsCounted(t *testing.T) {
	s := newTestServer(ServerConfig{Default: Processor{Handle: echo}, Wrap: func(nc net.Conn) (net.Conn, error) {
		_, _ = nc.Write([]byte("hello"))
		_, err := nc.Read(make([]byte, 1))
		return nc, err
	}})
	p := dial(t, serve(t, s))
	eventually(t, "the handshake counted", func() bool { return s.MemoryUsed() > uncounted })
	p.write([]byte{0})
	eventually(t, "nothing counted", func() bool { return s.MemoryUsed() == 0 })
}

// admitTestConn adds a connection from the given address. A full server first closes another one.
func admitTestConn(t *testing.T, s *Server, ip string) *Conn {
	s.takePlace()
	return newTestConn(t, s, ip)
}

// TestNewcomerHasTimeForFirstRequest promises that the next connections to a full server do not replace a new one before it
// has sent its first request.
func TestNewcomerHasTimeForFirstRequest(t *testing.T) {
	const limit = 64
	s := newTestServer(ServerConfig{MaxConns: limit})
	for range limit {
		admitTestConn(t, s, "10.0.0.1").hasRequested.Store(true)
	}
	broker := admitTestConn(t, s, "10.0.0.1")
	for range limit/8 - 1 {
		admitTestConn(t, s, "10.0.0.1").hasRequested.Store(true)
	}
	if open := s.limit.open.Load(); !broker.IsOpen() || open != limit {
		t.Errorf("the new connection is open: %v; %d are open, want %d", broker.IsOpen(), open, limit)
	}
}
