package replicas

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"namesrv/admin/api"
	"namesrv/test/system/harness"
	"namesrv/test/system/latency"
)

// Delay is the time that data takes between a replica of a [Distant] cluster and any other peer, in each direction.
const Delay = 150 * time.Millisecond

// waitLimit is how long the peers may take to join, or to agree on their roles.
const waitLimit = time.Minute

// Distant is a cluster of three voters that are close to each other, and of replicas with local reads that are far away.
// Clients are close to all peers.
type Distant struct {
	Voters   *harness.Cluster
	Replicas []*harness.Node

	relays []*latency.Relay
}

// NewDistant prepares a cluster with the given number of replicas. Start it with [Start], and close it afterwards.
func NewDistant(binary, dir string, replicas int) (*Distant, error) {
	c, err := harness.NewCluster(binary, dir, 3+replicas)
	if err != nil {
		return nil, err
	}
	d := &Distant{Voters: &harness.Cluster{Nodes: c.Nodes[:3:3]}, Replicas: c.Nodes[3:]}
	var far []string // peer addresses of the replicas
	for _, n := range d.Replicas {
		n.AddFlags("--read-consistency", "local")
		if err := d.addRelay(n, func([]byte) time.Duration { return Delay }); err != nil {
			return nil, err
		}
		far = append(far, n.Peer)
	}
	// All connections come from 127.0.0.1, but the first message of a peer contains its address.
	byCaller := func(hello []byte) time.Duration {
		if slices.ContainsFunc(far, func(addr string) bool { return bytes.Contains(hello, []byte(addr)) }) {
			return Delay
		}
		return 0
	}
	for _, n := range d.Voters.Nodes {
		if err := d.addRelay(n, byCaller); err != nil {
			return nil, err
		}
	}
	return d, nil
}

// addRelay makes the other peers reach a peer through a relay. After an error, it closes the cluster.
func (d *Distant) addRelay(n *harness.Node, delayOf func(first []byte) time.Duration) error {
	relay, err := latency.StartSelective(n.Peer, delayOf)
	if err != nil {
		d.Close()
		return err
	}
	d.relays = append(d.relays, relay)
	n.AddFlags("--peer-listen", n.Peer)
	n.Peer = relay.Addr()
	return nil
}

// All returns the voters and the replicas.
func (d *Distant) All() *harness.Cluster {
	return &harness.Cluster{Nodes: slices.Concat(d.Voters.Nodes, d.Replicas)}
}

// Close kills all peers. It may be called twice.
func (d *Distant) Close() {
	d.All().Kill()
	for _, relay := range d.relays {
		relay.Close()
	}
}

// Start forms a cluster of the voters, joins the replicas, and waits until all peers are ready for clients.
func Start(ctx context.Context, voters, replicas []*harness.Node) error {
	var addrs []string
	for _, n := range voters {
		addrs = append(addrs, n.Peer)
	}
	for _, n := range voters {
		n.AddFlags("--bootstrap-expect", strconv.Itoa(len(voters)), "--join", strings.Join(addrs, ","))
	}
	for _, n := range replicas {
		n.AddFlags("--bootstrap-expect", "0", "--join", "")
		if err := n.Launch(); err != nil {
			return err
		}
	}
	if err := (&harness.Cluster{Nodes: voters}).Start(ctx); err != nil {
		return err
	}
	client, err := voters[0].AdminClient()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, waitLimit)
	defer cancel()
	for _, n := range replicas {
		err := harness.Poll(ctx, func() error {
			_, err := client.Join(ctx, api.JoinRequest{ID: n.ID, Address: n.Peer, Replica: true})
			return err
		})
		if err != nil {
			return fmt.Errorf("join %s: %w", n.ID, err)
		}
	}
	return (&harness.Cluster{Nodes: replicas}).AwaitReady(ctx)
}

// AwaitRoles waits until each of the given peers lists exactly these voters and replicas.
func AwaitRoles(ctx context.Context, voters, replicas []*harness.Node) error {
	ctx, cancel := context.WithTimeout(ctx, waitLimit)
	defer cancel()
	describe := func(id string, voter, replica bool) string {
		return fmt.Sprintf("%s voter=%t replica=%t", id, voter, replica)
	}
	all := slices.Concat(voters, replicas)
	var want []string
	for i, n := range all {
		want = append(want, describe(n.ID, i < len(voters), i >= len(voters)))
	}
	slices.Sort(want)
	for _, n := range all {
		err := harness.Poll(ctx, func() error {
			members, err := n.Members(ctx)
			var got []string
			for _, m := range members {
				got = append(got, describe(m.ID, m.Voter, m.Replica))
			}
			if slices.Sort(got); err == nil && !slices.Equal(got, want) {
				err = fmt.Errorf("%q, want %q", got, want)
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("members at %s: %w", n.ID, err)
		}
	}
	return nil
}
