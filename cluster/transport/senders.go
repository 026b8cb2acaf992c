package transport

import (
	"net"
	"sync"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// target is a member at one of its addresses.
type target struct{ member, addr string }

// isConfigured reports whether the Raft configuration has this member at this address.
func (n *Network) isConfigured(to target) bool {
	addr, isMember := n.cfg.Local.Address(to.member)
	return isMember && addr == to.addr
}

// newRaftTransport returns a transport of hashicorp/raft that serves the given connections, or none if incoming is nil.
func (n *Network) newRaftTransport(incoming <-chan net.Conn, log hclog.Logger) *raft.NetworkTransport {
	s := &raftStreamLayer{network: n, incoming: incoming, closed: make(chan struct{})}
	return raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: s, ServerAddressProvider: s, MaxPool: maxIdleConns, Timeout: maxWait, Logger: log,
	})
}

// raftSenders has a separate transport for the Raft requests to each target. A transport keeps its idle connections
// forever, and can only drop all of its connections at once, which would interrupt the remaining members.
type raftSenders struct {
	network *Network
	log     hclog.Logger

	mu       sync.Mutex                        // guards the field below
	byTarget map[target]*raft.NetworkTransport // nil after close
}

// to returns the transport for one request to a member.
func (s *raftSenders) to(member raft.ServerID) *raft.NetworkTransport {
	addr, _ := s.network.cfg.Local.Address(string(member)) // the transport refuses to dial a non-member
	key := target{string(member), addr}
	s.mu.Lock()
	defer s.mu.Unlock()
	if found := s.byTarget[key]; found != nil {
		return found
	}
	created := s.network.newRaftTransport(nil, s.log)
	if s.byTarget == nil {
		release(created)
	} else {
		s.byTarget[key] = created
	}
	return created
}

// prune releases the transports of removed members and former addresses.
func (s *raftSenders) prune() {
	var obsolete []*raft.NetworkTransport
	s.mu.Lock()
	for key, transport := range s.byTarget {
		if !s.network.isConfigured(key) {
			obsolete = append(obsolete, transport)
			delete(s.byTarget, key)
		}
	}
	s.mu.Unlock()
	for _, transport := range obsolete {
		release(transport)
	}
}

func (s *raftSenders) close() {
	s.mu.Lock()
	all := s.byTarget
	s.byTarget = nil
	s.mu.Unlock()
	for _, transport := range all {
		release(transport)
	}
}

// release closes a transport's idle connections. Requests in flight continue, and then close theirs.
func release(transport *raft.NetworkTransport) {
	_ = transport.Close() // never fails
	transport.CloseStreams()
}
