package cluster

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/internal/util/sysio"
)

// socketCounter counts the outgoing connections to one address that have not been closed.
type socketCounter struct {
	sysio.Network
	addr string
	open atomic.Int32
}

func (s *socketCounter) Dial(ctx context.Context, addr string) (net.Conn, error) {
	c, err := s.Network.Dial(ctx, addr)
	if err != nil || addr != s.addr {
		return c, err
	}
	s.open.Add(1)
	return &countedSocket{c, sync.OnceFunc(func() { s.open.Add(-1) })}, nil
}

type countedSocket struct {
	net.Conn
	uncount func()
}

func (c *countedSocket) Close() error {
	c.uncount()
	return c.Conn.Close()
}

func TestRemovedMemberLeavesNothingBehind(t *testing.T) {
	simulate(t, func(t *testEnv) {
		gone := newWaitingPeer(t, "n3", nil)
		sockets := &socketCounter{Network: t.host, addr: gone.cfg.Advertise}
		cfg, first := testConfig(t, "n1", listen(t))
		cfg.Single, cfg.Network = true, sockets
		eventually(t, "n1 leads", open(t, cfg, first).IsLeader)
		second := newWaitingPeer(t, "n2", func(cfg *Config) { cfg.Network = sockets })
		join(t, first, second, false)
		join(t, first, gone, false)
		wantVoters(t, second, first, second, gone)
		server := raft.Server{ID: raft.ServerID(gone.MemberID()), Address: raft.ServerAddress(gone.cfg.Advertise)}
		for _, n := range []*testNode{first, second} {
			eventually(t, "Raft connects to n3", func() bool { return n.state.running.Load().transport.Connect(soon(t), server) })
		}
		if _, err := first.Remove(soon(t), "n3", true); err != nil {
			t.Fatal(err)
		}
		gone.Close()
		eventuallyWithin(t, 40*time.Second, "all sockets to n3 are closed", func() bool { return sockets.open.Load() == 0 })
		for _, n := range []*testNode{first, second} {
			eventually(t, "n3 is forgotten", func() bool {
				n.levels.mu.Lock()
				defer n.levels.mu.Unlock()
				return n.levels.known[string(server.ID)] == 0 && n.state.running.Load().transport.LastLogged(server.ID) == 0
			})
		}
		propose(t, second, "after")
	})
}
