package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/machine"
)

// IsLeader reports whether this node is the leader and has applied all entries of earlier terms.
func (n *Node) IsLeader() bool { return n.state.IsLeader() }

// watchLeadership calls Node.lead whenever this node becomes the leader, or is still the leader after a suspension. Raft
// waits until watchLeadership has received a change of the leadership from the channel. Therefore, lead runs in another
// goroutine.
func (n *Node) watchLeadership(changes <-chan bool) {
	stop := func() {}
	ended := make(chan struct{})
	close(ended)
	defer func() { stop(); <-ended }()
	for isLeader := false; ; {
		select {
		case <-n.ctx.Done():
			return
		case isLeader = <-changes:
			n.metrics.leadership.Inc()
			n.failover.Timeouts.Adjust()
		case <-n.disk.Changed():
		}
		stop()
		if !isLeader || n.disk.IsSuspended() {
			continue
		}
		ctx, cancel := context.WithCancel(n.ctx)
		stop = cancel
		previous, now := ended, make(chan struct{})
		ended = now
		go func() {
			defer close(now)
			n.lead(ctx, previous)
		}()
	}
}

// lead does the work of a leader until ctx ends. It first waits until its previous call has ended. Otherwise,
// Config.Lead could run twice at the same time.
func (n *Node) lead(ctx context.Context, previous <-chan struct{}) {
	defer func() { <-previous }()
	term, err := n.failover.Transfer.CommitNoop(ctx)
	if err != nil {
		return
	}
	n.writes.RefreshMembers()
	if own, logged := n.dir.Identity().UUID, n.machine.Now().Cluster; logged != own { // the cluster UUIDs in the identity file and in the log only differ if a recovery was interrupted
		n.stopper.Fail(fmt.Errorf("the Raft log belongs to cluster %s, but the identity of the data directory names cluster %s", logged, own))
		return
	}
	<-previous
	n.log.Log(n.leaderLevel(), "leading", "term", term, "member", n.MemberID())
	var background sync.WaitGroup
	defer background.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	background.Go(func() { n.members.Run(ctx) })
	background.Go(func() { n.raiseLevel(ctx, term) })
	n.cfg.Lead(ctx, Leadership{Node: n, Term: term})
}

// announceSelf writes this member's addresses and version to the log, unless the log already contains them.
func (n *Node) announceSelf() {
	id := n.dir.Identity()
	me := &clusterpb.Peer{Member: id.MemberID, Node: id.NodeID, Client: n.cfg.ClientAddr, Admin: n.cfg.AdminAddr, Version: n.cfg.Version}
	for _, l := range n.cfg.Listeners {
		me.Listeners = append(me.Listeners, &clusterpb.Listener{Name: l.Name, Host: l.Host, Port: uint32(l.Port)})
	}
	for {
		s, changed := n.machine.CurrentState()
		announced := s.Peers[id.MemberID]
		switch {
		case s.Cluster == "":
		case n.state.Members().Has(id.MemberID) && !proto.Equal(announced, me):
			if err := n.proposePeer(me); err != nil && !errors.Is(err, ErrNoLeader) {
				n.log.Debug("announce addresses", "error", err)
			}
		case announced != nil:
			return
		}
		select {
		case <-changed:
		case <-time.After(500 * time.Millisecond):
		case <-n.ctx.Done():
			return
		}
	}
}

func (n *Node) proposePeer(p *clusterpb.Peer) error {
	e, err := machine.NewEntryWith(&clusterpb.Envelope{Kind: clusterpb.Envelope_KIND_PEER}, p)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(n.ctx, 5*time.Second)
	defer cancel()
	_, err = n.writes.ProposeEntry(ctx, e)
	return err
}
