package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"
)

// ErrNoLeader is returned if none of the servers says that it is the leader.
var ErrNoLeader = errors.New("no leader")

// metricIsLeader is the name of a metric that is 1 on the leader and 0 on other peers. The list of members also shows
// the leader, but other hosts need a token to read it.
const metricIsLeader = "namesrv_raft_is_leader"

// FindLeader waits until exactly one of the nodes says that it is the leader. It returns this node, and the others as
// followers. The last argument lists nodes that FindLeader neither asks nor returns.
func FindLeader(ctx context.Context, nodes []*Node, except ...*Node) (leader *Node, followers []*Node, err error) {
	err = Poll(ctx, func() error {
		leader, followers = nil, nil
		for _, n := range nodes {
			if slices.Contains(except, n) {
				continue
			}
			leads, err := n.Metric(ctx, metricIsLeader)
			switch {
			case err != nil:
				return err
			case leads != 1:
				followers = append(followers, n)
			case leader != nil:
				return fmt.Errorf("both %s and %s say that they are the leader", leader.ID, n.ID)
			default:
				leader = n
			}
		}
		if leader == nil {
			return ErrNoLeader
		}
		return nil
	})
	return leader, followers, err
}

// Leader waits until the cluster has a leader. It returns the leader and the followers, like [FindLeader].
func Leader(t *testing.T, c *Cluster, except ...*Node) (leader *Node, followers []*Node) {
	t.Helper()
	leader, followers, err := FindLeader(Context(t, 20*time.Second), c.Nodes, except...)
	if err != nil {
		t.Fatal(err)
	}
	return leader, followers
}

// MakeLeader transfers the leadership of the cluster to the given node.
func MakeLeader(t *testing.T, c *Cluster, n *Node) {
	t.Helper()
	Eventually(t, time.Minute, n.ID+" is the leader", func() error {
		leader, _ := Leader(t, c)
		if leader == n {
			return nil
		}
		_, _, stderr := Command(t, n, "cluster", "transfer", n.ID)
		return fmt.Errorf("%s is the leader: %s", leader.ID, stderr)
	})
}
