package harness

import (
	"io"
	"net"
	"sync"
	"testing"

	"namesrv/internal/testutil/rocketmq"
)

// Relay forwards connections to a server. Its address stays the same while tests replace the server behind it, like a
// DNS name or the address of a load balancer.
type Relay struct {
	Addr string

	inspect func(first []byte) // function that gets the first bytes of each connection, see StartInspector

	mu       sync.Mutex // guards the fields below
	target   string
	listener net.Listener      // accepts connections; nil after [Relay.Cut]
	conns    map[net.Conn]bool // open connections on both sides of the relay
	isSilent bool              // see [Relay.HideCloses]
}

// inspectedBytes is the number of bytes that the callback of [StartInspector] gets for each connection.
const inspectedBytes = 5

// StartRelay starts a relay that forwards connections to the given address.
func StartRelay(t *testing.T, target string) *Relay {
	t.Helper()
	return StartInspector(t, target, nil)
}

// StartInspector starts a relay like [StartRelay]. For each connection, the relay calls the given function with the
// first five bytes from the client. They show, for example, whether the client uses TLS.
func StartInspector(t *testing.T, target string, inspect func(first []byte)) *Relay {
	t.Helper()
	addr, err := rocketmq.FreeAddr()
	if err != nil {
		t.Fatal(err)
	}
	r := &Relay{Addr: addr, inspect: inspect, target: target, conns: map[net.Conn]bool{}}
	r.Heal(t)
	t.Cleanup(r.Cut)
	return r
}

// SetTarget forwards new connections to another server. Existing connections stay as they are.
func (r *Relay) SetTarget(target string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.target = target
}

// HideCloses says whether to keep the server's side of a connection open when the client closes it, as if the client's
// host had died.
func (r *Relay) HideCloses(hide bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isSilent = hide
}

func (r *Relay) hidesCloses() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.isSilent
}

// Cut closes all connections and refuses new ones until [Relay.Heal].
func (r *Relay) Cut() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.listener != nil {
		r.listener.Close()
		r.listener = nil
	}
	for c := range r.conns {
		c.Close()
	}
}

// Reset ends all connections with a TCP reset, like a load balancer that restarts. New connections are accepted.
func (r *Relay) Reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for c := range r.conns {
		_ = c.(*net.TCPConn).SetLinger(0) // makes Close send a TCP reset
		c.Close()
	}
}

// Heal accepts connections again after [Relay.Cut].
func (r *Relay) Heal(t *testing.T) {
	t.Helper()
	l := Listen(t, r.Addr)
	r.mu.Lock()
	r.listener = l
	r.mu.Unlock()
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go r.forward(c)
		}
	}()
}

// forward copies data in both directions until one side closes its connection.
func (r *Relay) forward(client net.Conn) {
	defer client.Close()
	target, ok := r.add(client)
	if !ok {
		return
	}
	defer r.remove(client)
	server, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	defer server.Close()
	if _, ok := r.add(server); !ok {
		return
	}
	defer r.remove(server)
	if r.inspect != nil {
		first := make([]byte, inspectedBytes)
		if _, err := io.ReadFull(client, first); err != nil {
			return
		}
		r.inspect(first)
		if _, err := server.Write(first); err != nil {
			return
		}
	}
	ended := make(chan struct{}, 2)
	go func() {
		_, _ = io.Copy(server, client)
		if !r.hidesCloses() {
			ended <- struct{}{}
		}
	}()
	go func() {
		_, _ = io.Copy(client, server)
		if r.hidesCloses() {
			_, _ = io.Copy(io.Discard, server)
		}
		ended <- struct{}{}
	}()
	<-ended
}

// add stores a new connection, so that [Relay.Cut] and [Relay.Reset] can close it. It returns the address to which the
// relay forwards the connection. If the relay has been cut, ok is false, and the caller must close the connection.
func (r *Relay) add(c net.Conn) (target string, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.listener == nil {
		return "", false
	}
	r.conns[c] = true
	return r.target, true
}

func (r *Relay) remove(c net.Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.conns, c)
}
