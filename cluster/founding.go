package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/disk"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/machine"
	"namesrv/cluster/peer"
	"namesrv/internal/membership"
)

const (
	foundingPause    = 250 * time.Millisecond
	foundingReminder = 15 * time.Second // time after which the same problem is logged again
)

// founding forms a new cluster with the peers in Config.Join.
//
// The peer whose address comes first in the sorted Config.Join writes the first log entries. Before that, it waits
// until all other peers have the same Config.Join, an empty data directory and no conflicting settings. The first log
// entry makes all of these peers voters. The other peers start to work as members as soon as they learn about this
// entry.
//
// Later, only an admin can add members. Otherwise, a member that has lost its disk could join again by itself, because
// its command line still names the other peers.
type founding struct{ node *Node }

// newCluster is a cluster that the peers in Config.Join can form, or have formed.
type newCluster struct {
	uuid     string // "" = the cluster is not formed yet
	voters   []raft.Server
	settings map[string]string // BootstrapSettings of all voters
}

// run returns when this peer belongs to a cluster. If Config.Expect is 0, it waits until an admin adds this peer. Peers
// cannot join an existing cluster by themselves, because every member can read all data and vote.
func (f *founding) run() {
	n := f.node
	var logged string
	var loggedAt time.Time
	for {
		c, problems := f.check()
		if c.uuid != "" || len(problems) == 0 && n.cfg.founders()[0] == n.cfg.Advertise {
			if err := f.enter(c); err != nil {
				n.stopper.Fail(err)
			}
			return
		}
		if len(problems) == 0 {
			problems = []error{fmt.Errorf("waiting for %s to form it", n.cfg.founders()[0])}
		}
		because := n.cfg.explain(problems...)
		if because != logged || time.Since(loggedAt) > reminderFor(problems) {
			n.log.Warn("not in a cluster yet", "because", because)
			logged, loggedAt = because, time.Now()
		}
		select {
		case <-time.After(foundingPause):
		case <-n.joined:
			return
		case <-n.ctx.Done():
			return
		}
	}
}

// reminderFor returns the time after which the same problems are logged again. An old peer stays until somebody upgrades
// it, so it is logged only once a minute, as in package peer.
func reminderFor(problems []error) time.Duration {
	for _, err := range problems {
		if problem := new(Error); errors.As(err, &problem) && problem.Reason == OldRelease {
			return time.Minute
		}
	}
	return foundingReminder
}

// enter makes this peer a member of the cluster. If the cluster is not formed yet, the method also writes the first log
// entries: the voters, and the first command of the state machine.
func (f *founding) enter(c newCluster) error {
	if c.uuid != "" {
		return f.node.enterCluster(&clusterpb.Admit{Cluster: c.uuid})
	}
	uuid := disk.NewUUID()
	first, err := machine.NewEntryWith(&clusterpb.Envelope{Kind: clusterpb.Envelope_KIND_INIT}, &clusterpb.Init{Cluster: uuid, Payload: f.node.cfg.Init(c.settings)})
	if err == nil {
		err = f.node.machine.Validate(first.Envelope)
	}
	if err != nil {
		return fmt.Errorf("first command of the cluster: %w", err)
	}
	voters := raft.EncodeConfiguration(raft.Configuration{Servers: c.voters})
	return f.node.enterCluster(&clusterpb.Admit{Cluster: uuid},
		&raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: voters},
		&raft.Log{Index: 2, Term: 1, Type: raft.LogCommand, Data: first.Raw, AppendedAt: time.Now()})
}

// check asks the other peers in Config.Join for their clusters and settings. If they have already formed a cluster with
// this peer, the result is this cluster. Otherwise, it returns the cluster that they are going to form, and the
// problems that still prevent this.
func (f *founding) check() (c newCluster, problems []error) {
	cfg := &f.node.cfg
	self := f.node.MemberID()
	c.settings = maps.Clone(cfg.BootstrapSettings)
	c.voters = []raft.Server{{ID: raft.ServerID(self), Address: raft.ServerAddress(cfg.Advertise)}}
	if cfg.Expect == 0 {
		return c, []error{&Error{Reason: NotAdmitted, Node: cfg.NodeID, Address: cfg.Advertise, Text: "this peer waits to join a cluster"}}
	}
	addresses := map[string]string{cfg.NodeID: cfg.Advertise} // peer addresses by node ID
	list := cfg.founders()
	replies, errs := f.node.introduceAll(f.node.ctx, list)
	for i, p := range replies {
		addr, err := list[i], errs[i]
		switch {
		case addr == cfg.Advertise:
			continue
		case err != nil:
		case slices.Contains(p.Members, self):
			return newCluster{uuid: p.Cluster}, nil
		case p.Cluster != "" && len(p.Members) == 0:
			err = fmt.Errorf("peer %s is starting", addr) // the other peer does not know the members of its cluster yet
		case p.Cluster != "":
			err = &Error{Reason: LostDirectory, Node: cfg.NodeID, Address: cfg.Advertise,
				Text: fmt.Sprintf("peer %s belongs to cluster %s already and the data directory of this peer is empty", addr, p.Cluster)}
		case addresses[p.Node] != "":
			err = &Error{Reason: SameNode, Node: p.Node, Address: addr, Text: fmt.Sprintf("%s and %s have the same node ID %s", addresses[p.Node], addr, p.Node)}
		default:
			err = f.checkFounder(addr, p, c.settings)
		}
		if err != nil {
			problems = append(problems, err)
			continue
		}
		addresses[p.Node] = addr
		c.settings = mergeSettings(c.settings, p.Settings)
		c.voters = append(c.voters, raft.Server{ID: raft.ServerID(p.Member), Address: raft.ServerAddress(addr)})
	}
	return c, problems
}

// checkFounder returns an error if the peer at an address cannot form a cluster with this one.
func (f *founding) checkFounder(addr string, p *clusterpb.Introduction, settings map[string]string) error {
	if p.Address != addr {
		return &Error{Reason: OtherAddress, Node: p.Node, Address: addr, Text: fmt.Sprintf("peer %s calls itself %s", addr, p.Address)}
	}
	if !slices.Equal(p.Join, f.node.cfg.founders()) {
		return &Error{Reason: OtherJoinList, Node: p.Node, Address: addr, Text: fmt.Sprintf("peer %s expects other peers (%s)", addr, strings.Join(p.Join, ","))}
	}
	if keys := differentSettings(settings, p.Settings); len(keys) > 0 {
		return fmt.Errorf("peer %s has other values of %s: these must be the same at every peer that forms the cluster", addr, strings.Join(keys, ", "))
	}
	return nil
}

// mergeSettings returns all settings of two maps. If both contain a setting, the first map counts.
func mergeSettings(a, b map[string]string) map[string]string {
	out := make(map[string]string, len(a)+len(b))
	maps.Copy(out, b)
	maps.Copy(out, a)
	return out
}

// differentSettings returns the names of the settings that have different values in a and b.
func differentSettings(a, b map[string]string) (keys []string) {
	for _, k := range slices.Sorted(maps.Keys(a)) {
		if v, ok := b[k]; ok && v != a[k] {
			keys = append(keys, k)
		}
	}
	return keys
}

// Formed waits until this peer belongs to a cluster and has applied the first command of this cluster.
func (n *Node) Formed(ctx context.Context) error {
	for {
		s, changed := n.machine.CurrentState()
		if s.Cluster != "" {
			return nil
		}
		select {
		case <-changed:
		case <-n.ctx.Done():
			return ErrStopped
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// FindWaiting returns the unreachable members at whose addresses a peer with the same node ID runs with an empty data
// directory. The result contains the address that this peer advertises, by member ID.
func (n *Node) FindWaiting(ctx context.Context, all []membership.Member) map[string]string {
	var addrs []string
	for _, m := range all {
		if !m.Reachable {
			addrs = append(addrs, m.Peer)
		}
	}
	replies, _ := n.introduceAll(ctx, addrs)
	waiting := make(map[string]string)
	for _, m := range all {
		for _, p := range replies {
			if p != nil && p.Cluster == "" && p.Node == m.ID {
				waiting[m.Member] = p.Address
			}
		}
	}
	return waiting
}

// LostDirectory reports whether this peer belongs to no cluster, while a peer in Config.Join has a member with the same
// node ID. It also returns the request with which an admin replaces that member.
func (n *Node) LostDirectory(ctx context.Context) (replace membership.JoinRequest, lost bool) {
	id := n.dir.Identity()
	if id.UUID != "" {
		return replace, false
	}
	replies, _ := n.introduceAll(ctx, n.cfg.Join)
	for _, p := range replies {
		lost = lost || slices.ContainsFunc(p.GetMembers(), func(member string) bool { return member != id.MemberID && nodeOf(member) == id.NodeID })
	}
	return membership.JoinRequest{ID: id.NodeID, Address: n.cfg.Advertise, Replace: true}, lost
}

// introduceAll asks the peers at several addresses, all at the same time, which member IDs, clusters and settings they
// have. It skips the address of this peer.
func (n *Node) introduceAll(ctx context.Context, addrs []string) ([]*clusterpb.Introduction, []error) {
	replies, errs := make([]*clusterpb.Introduction, len(addrs)), make([]error, len(addrs))
	var asking sync.WaitGroup
	for i, addr := range addrs {
		if addr != n.cfg.Advertise {
			asking.Go(func() { replies[i], errs[i] = n.peers.Introduce(ctx, addr) })
		}
	}
	asking.Wait()
	return replies, errs
}

// serveIntroduce answers another peer that asks for the node ID, the member ID, the cluster and the settings of this
// one. If this peer is just joining a cluster, it answers only when it has joined. Otherwise, the answer could contain
// the UUID of the cluster, but not its members.
func (n *Node) serveIntroduce() peer.Response {
	n.joining.Lock()
	defer n.joining.Unlock()
	id := n.dir.Identity()
	return rpc.Success(&clusterpb.Introduction{
		Member: id.MemberID, Node: id.NodeID, Address: n.cfg.Advertise, Cluster: id.UUID, Former: id.Former,
		Join: n.cfg.founders(), Settings: n.cfg.BootstrapSettings,
		MemberSince: id.Since, Members: n.MemberIDs(), KnownLevel: n.cfg.Machine.Knows(),
	})
}

// serveAdmit makes this peer a member of the cluster that the request names. It changes nothing if this
// peer is a member of that cluster already.
func (n *Node) serveAdmit(req peer.Request) peer.Response {
	var in clusterpb.Admit
	if err := proto.Unmarshal(req.Payload, &in); err != nil || in.Cluster == "" {
		return rpc.Failure(fmt.Errorf("no cluster was named (%v)", err), peer.StatusError)
	}
	if err := n.enterCluster(&in); err != nil {
		n.stopper.Fail(err)
		return rpc.Failure(err, peer.StatusError)
	}
	if own := n.dir.Identity().UUID; own != in.Cluster {
		return rpc.Failure(fmt.Errorf("this peer belongs to cluster %s", own), peer.StatusError)
	}
	n.log.Info("admitted", "cluster", in.Cluster)
	return peer.Response{}
}
