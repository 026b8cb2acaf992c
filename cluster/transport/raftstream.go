package transport

import (
	"context"
	"fmt"
	"net"
	"strings"
	"time"

	"namesrv/internal/util/wait"

	"github.com/hashicorp/raft"
)

// dialPause is the time between two attempts to connect Raft to a member.
const dialPause = 100 * time.Millisecond

// raftStreamLayer gives Raft its connections. It implements raft.StreamLayer and raft.ServerAddressProvider. Its addresses have
// the form member@host:port, because the handshake needs the member ID.
type raftStreamLayer struct {
	network  *Network
	incoming <-chan net.Conn
	closed   chan struct{}
}

// ServerAddr implements raft.ServerAddressProvider.
func (s *raftStreamLayer) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	addr, ok := s.network.cfg.Local.Address(string(id))
	if !ok {
		return "", fmt.Errorf("%s is not a member", id)
	}
	return raft.ServerAddress(string(id) + "@" + addr), nil
}

// Dial implements raft.StreamLayer. If it cannot connect, it tries again at short intervals until the timeout. If it
// returned an error immediately, Raft would try again only after up to 10 s, and a restarted member would wait that
// long for the leader.
func (s *raftStreamLayer) Dial(target raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	member, addr, ok := strings.Cut(string(target), "@")
	if !ok {
		return nil, fmt.Errorf("address %q is not member@host:port", target)
	}
	ctx, cancel := context.WithTimeout(s.network.ctx, timeout)
	defer cancel()
	turn, responded := false, false // the first variable is true while only this goroutine may dial a silent member
	defer func() {
		if turn {
			s.network.redials.dialEnded(member, responded)
		}
	}()
	for {
		if !turn {
			var err error
			if turn, err = s.network.redials.await(ctx, member); err != nil {
				return nil, fmt.Errorf("%s does not answer: %w", member, err)
			}
		}
		c, _, err := s.network.dialMember(ctx, connRaft, member, addr)
		if err == nil {
			responded = true
			return c, nil
		}
		turn = turn || s.network.redials.markSilent(member)
		if IsUnresolved(err) {
			s.network.warn(addr, "the host name of a peer does not resolve yet", err, "peer", addr)
		}
		if !wait.Sleep(ctx, dialPause) {
			return nil, err
		}
		// Look up the member's address again before the next attempt. It can have changed, and the member can have been
		// removed from the cluster.
		now, removed := s.ServerAddr(raft.ServerID(member))
		if removed != nil {
			return nil, fmt.Errorf("%w (%w)", removed, err)
		}
		_, addr, _ = strings.Cut(string(now), "@")
	}
}

// Accept implements net.Listener.
func (s *raftStreamLayer) Accept() (net.Conn, error) {
	select {
	case c := <-s.incoming:
		return c, nil
	case <-s.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener. It makes Accept return an error. The Network continues to run.
func (s *raftStreamLayer) Close() error {
	close(s.closed)
	return nil
}

// Addr implements net.Listener.
func (s *raftStreamLayer) Addr() net.Addr { return advertisedAddr(s.network.cfg.Advertise) }

// advertisedAddr implements net.Addr for an address of the form HOST:PORT. Unlike net.TCPAddr, it can contain a host name.
type advertisedAddr string

// Network implements net.Addr.
func (advertisedAddr) Network() string { return "tcp" }

// String implements net.Addr.
func (a advertisedAddr) String() string { return string(a) }
