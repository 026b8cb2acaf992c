package remoting

import (
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"sync"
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
// connLimit explains this order.
func TestOrderOfEvictions(t *testing.T) {
	s := newTestServer(ServerConfig{MaxConns: 64 * 100})
	conn := func(ip string, rank int, idle int64) *Conn {
		c := newTestConn(t, s, ip)
		c.asked.Store(rank >= rankClient)
		c.keeping.Store(rank == rankKept)
		c.active.Store(-idle)
		return c
	}
	check := func(want ...*Conn) {
		t.Helper()
		got := s.victims()
		for i := range max(len(got), len(want)) {
			if i >= len(got) || i >= len(want) || got[i].conn != want[i] {
				t.Fatalf("eviction %d of %d is another connection, want %d", i, len(got), len(want))
			}
		}
	}
	var brokers, crowds []*Conn // connections of brokers, and connections from addresses that have too many; the newest first
	for i := range 16 {
		brokers = append([]*Conn{conn(fmt.Sprint("10.1.0.", i), rankKept, 90)}, brokers...)
	}
	busy := conn("10.0.0.1", rankClient, 1)
	idle := conn("10.0.0.1", rankClient, 50)
	alone := conn("10.0.0.2", rankClient, 99)
	old := conn("10.0.0.3", rankSilent, 1)
	young := conn("10.0.0.3", rankSilent, 50)
	new1, new2 := conn("10.0.0.4", rankSilent, 3), conn("10.0.0.5", rankSilent, 2) // an eighth of all connections
	check(append([]*Conn{old, young, idle, busy, alone, new1, new2}, brokers...)...)
	for _, c := range []*Conn{old, young} {
		delete(s.conns, c)
	}

	for i := range 40 { // an attacker with two addresses, who has registered a broker over each connection
		crowds = append([]*Conn{conn(fmt.Sprint("10.0.1.", i%2), rankKept, 0)}, crowds...)
	}
	check(slices.Concat(crowds, []*Conn{idle, busy, alone, new1, new2}, brokers)...)
}

// TestNewConnectionsReplaceSilentOnes promises that, when the maximum number of connections is open, the server makes
// room for each new one by closing a connection whose client has not sent a request yet.
func TestNewConnectionsReplaceSilentOnes(t *testing.T) {
	const limit = 4
	evicted, onEvent := countEvictions()
	s := newTestServer(ServerConfig{MaxConns: limit, OnEvent: onEvent, Default: Processor{Handle: echo}})
	addr := serve(t, s)
	used := dial(t, addr)
	used.send(&protocol.Command{Code: codeEcho})
	used.mustReceive()
	for range 3 * limit {
		dial(t, addr)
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

// TestTLSConnectionsTakeMorePlaces promises that fewer connections can be open if they use TLS, because each of them
// needs more memory.
func TestTLSConnectionsTakeMorePlaces(t *testing.T) {
	const places = 4 * tlsPlaces
	var connected atomic.Int64
	onEvent := func(kind EventKind, _ *Conn) {
		if kind == Connected {
			connected.Add(1)
		}
	}
	s := newTestServer(ServerConfig{MaxConns: places, OnEvent: onEvent, Wrap: func(nc net.Conn) (net.Conn, error) {
		_, err := nc.Read(make([]byte, 1))
		return tls.Server(nc, nil), err
	}})
	addr := serve(t, s)
	for i := range int64(places) { // one at a time: in a burst, more connections than necessary can be closed
		dial(t, addr).write([]byte{0})
		eventually(t, "the handshake is complete", func() bool { return connected.Load() == i+1 })
	}
	eventually(t, "only four connections are open", func() bool { return s.Conns() == places/tlsPlaces && s.places.Load() == places })
	s.Close()
	if left := s.places.Load(); left != 0 {
		t.Errorf("%d places are taken after the end", left)
	}
}

// TestSimultaneousHandshakesKeepTheLimit promises that connections do not take the same free places if their TLS
// handshakes end at the same moment.
func TestSimultaneousHandshakesKeepTheLimit(t *testing.T) {
	const places = 4 * tlsPlaces
	for range 500 {
		s := newTestServer(ServerConfig{MaxConns: places})
		var conns []*Conn
		for range places {
			conns = append(conns, admitTestConn(t, s, "10.0.0.1"))
		}
		var handshakes sync.WaitGroup
		for _, c := range conns {
			handshakes.Go(func() { c.usesTLS() })
		}
		handshakes.Wait()
		open := slices.DeleteFunc(conns, func(c *Conn) bool { return !c.IsOpen() })
		if taken := s.places.Load(); taken > places || taken != int64(len(open)*tlsPlaces) {
			t.Fatalf("%d connections with TLS take %d of %d places", len(open), taken, places)
		}
	}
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

func TestSaveMemoryLeavesAQuarter(t *testing.T) {
	s := newTestServer(ServerConfig{MaxConns: 16, Default: Processor{Handle: echo}})
	addr := serve(t, s)
	for range 15 {
		dial(t, addr)
	}
	good := dial(t, addr)
	for range 3 {
		good.send(&protocol.Command{Code: codeEcho})
		good.mustReceive()
		s.SaveMemory(true)
	}
	connect := func() {
		c := dial(t, addr)
		c.send(&protocol.Command{Code: codeEcho})
		c.mustReceive()
	}
	connect()
	eventually(t, "four connections are open", func() bool { return s.Conns() == 4 })
	s.SaveMemory(false)
	connect()
	eventually(t, "five connections are open", func() bool { return s.Conns() == 5 })
}

// admitTestConn adds a connection from the given address. A full server first closes another one.
func admitTestConn(t *testing.T, s *Server, ip string) *Conn {
	s.takePlace()
	return newTestConn(t, s, ip)
}

// TestFloodLeavesTimeForFirstRequest promises that a broker can connect while another host keeps replacing all other
// connections, whether or not that host sends requests.
func TestFloodLeavesTimeForFirstRequest(t *testing.T) {
	for _, asks := range []bool{true, false} {
		s := newTestServer(ServerConfig{MaxConns: 32})
		broker := admitTestConn(t, s, "10.0.0.1")
		for range 100 {
			admitTestConn(t, s, "10.0.0.2").asked.Store(asks)
		}
		if !broker.IsOpen() {
			t.Errorf("flood with requests %v: the connection of the broker was closed", asks)
		}
	}
}

// TestInventedBrokersLeaveTimeForFirstRequest promises that a broker can connect while many hosts keep replacing all other
// connections, and register a broker over each of them.
func TestInventedBrokersLeaveTimeForFirstRequest(t *testing.T) {
	s := newTestServer(ServerConfig{MaxConns: 100})
	broker := admitTestConn(t, s, "10.0.0.1")
	for i := range 300 {
		admitTestConn(t, s, fmt.Sprint("10.0.1.", i%20)).Keep()
	}
	if !broker.IsOpen() {
		t.Error("the connection of the broker was closed")
	}
}
