package cluster

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"namesrv/admin/api"
	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/writes"
	"namesrv/internal/util/wait"
)

const (
	announceInterval = 500 * time.Millisecond
	withheldInterval = 10 * time.Second // for a client address that seems wrong; its DNS record may just be late
)

// keepAnnouncing writes this member's addresses and version to the log. It returns when the log has them, or when the
// node stops.
func (n *Node) keepAnnouncing() {
	for {
		isUpToDate := n.health.HasCaughtUp() // otherwise, a later entry may replace the stored announcement
		s, changed := n.applier.CurrentState()
		if s.Cluster != "" && n.state.Members().Has(n.state.self) {
			stored := s.Peers[n.state.self]
			me := n.describeSelf(stored)
			isStored, isWithheld := proto.Equal(stored, me), me.Client != n.cfg.ClientAddr
			switch {
			case isStored && isWithheld:
				wait.Sleep(n.ctx, withheldInterval)
			case isStored && isUpToDate:
				return
			case !isStored && (isUpToDate || !isWithheld):
				if err := proposePeer(n.ctx, n.writes, me); err != nil && !errors.Is(err, ErrNoLeader) {
					n.cfg.Logger.Debug("failed to announce addresses", "error", err)
				}
			}
		}
		select {
		case <-changed:
		case <-time.After(announceInterval):
		case <-n.ctx.Done():
			return
		}
	}
}

// ListedWith returns the members that share a list of name servers with this one: the voters, or none for a replica,
// which lists only itself.
func (n *Node) ListedWith() (voters []api.Member) {
	addresses := n.PeerAddresses()
	for _, m := range n.KnownMembers() {
		switch isSelf := m.Member == n.state.self; {
		case isSelf && m.Replica:
			return nil
		case !isSelf && m.Voter:
			m.Peer = addresses[m.ID]
			voters = append(voters, m)
		}
	}
	return voters
}

// describeSelf returns what this member announces. stored is its last announcement, or nil.
func (n *Node) describeSelf(stored *clusterpb.Peer) *clusterpb.Peer {
	cfg := &n.cfg
	me := &clusterpb.Peer{
		Member: n.state.self, Node: cfg.NodeID, Client: cfg.ClientAddr, Admin: cfg.AdminAddr, Version: cfg.Version,
	}
	if cfg.ChooseClientAddr != nil && stored.GetClient() != cfg.ClientAddr {
		me.Client = cfg.ChooseClientAddr(n.ctx, stored.GetClient(), n.ListedWith())
	}
	if me.Client != cfg.ClientAddr { // the hosts of the listeners come from the same address
		me.Listeners = stored.GetListeners()
		return me
	}
	for _, l := range cfg.Listeners {
		me.Listeners = append(me.Listeners, &clusterpb.Listener{Name: l.Name, Host: l.Host, Port: uint32(l.Port)})
	}
	return me
}

func proposePeer(ctx context.Context, w *writes.Writer, p *clusterpb.Peer) error {
	e, err := applier.NewEntryWith(&clusterpb.Envelope{Kind: clusterpb.Envelope_KIND_PEER}, p)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	_, err = w.ProposeEntry(ctx, e)
	return err
}
