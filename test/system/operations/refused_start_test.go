//go:build system || long

package operations

import (
	"errors"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestPortInUse promises that a server exits and names the address if another program uses one of its ports.
func TestPortInUse(t *testing.T) {
	for _, port := range []string{"client", "peer", "admin"} {
		t.Run(port, func(t *testing.T) {
			n := harness.PrepareNode(t, "n1")
			addr := map[string]string{"client": n.Client, "peer": n.Peer, "admin": n.Admin}[port]
			l, err := net.Listen("tcp", addr)
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			harness.FailsToStart(t, n, addr, "in use")
		})
	}
}

// TestDataDirectoryInUse promises that two servers cannot run with the same data directory.
func TestDataDirectoryInUse(t *testing.T) {
	n := harness.StartNode(t, "n1")
	second := harness.PrepareNode(t, "n1")
	if err := os.Symlink(n.DataDir(), second.DataDir()); err != nil {
		t.Fatal(err)
	}
	harness.FailsToStart(t, second, "data")
}

// TestDataDirectoryOfAnotherNode promises that a server refuses a data directory that belongs to a server with another
// node ID.
func TestDataDirectoryOfAnotherNode(t *testing.T) {
	n := harness.StartNode(t, "first-name")
	n.Stop()
	other := harness.PrepareNode(t, "second-name")
	if err := os.Rename(n.DataDir(), other.DataDir()); err != nil {
		t.Fatal(err)
	}
	harness.FailsToStart(t, other, "first-name", "second-name")
}

// TestDataDirectoryOfAnotherCluster promises that a member of a cluster does not start with the data directory of
// another cluster, and that its own cluster gets no data from that directory.
func TestDataDirectoryOfAnotherCluster(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	member := c.Nodes[2]
	member.Stop()
	tests := map[string]func(t *testing.T) *harness.Node{
		"of one peer":    func(t *testing.T) *harness.Node { return harness.StartNode(t, member.ID) },
		"of three peers": func(t *testing.T) *harness.Node { return harness.StartCluster(t).Nodes[2] },
	}
	for name, start := range tests {
		t.Run(name, func(t *testing.T) {
			other := start(t)
			harness.Put(t, other.Client, "foreign", "value")
			other.Stop()
			if err := os.RemoveAll(member.DataDir()); err != nil {
				t.Fatal(err)
			}
			if err := os.Rename(other.DataDir(), member.DataDir()); err != nil {
				t.Fatal(err)
			}
			harness.FailsToStart(t, member, "cluster")
			for _, n := range c.Nodes[:2] {
				if a := harness.Query(t, n.Client, rocketmq.GetKV(harness.Namespace, "foreign")); a.Code != rocketmq.QueryNotFound {
					t.Errorf("%s has a key of another cluster: %+v", n.ID, a)
				}
			}
		})
	}
}

// TestUnresolvablePeer promises that a server waits for a peer whose host name cannot be resolved yet, and repeatedly
// logs a warning with that host name.
func TestUnresolvablePeer(t *testing.T) {
	harness.Parallel(t)
	const name = "no-such-host.invalid"
	n := harness.PrepareNode(t, "n1")
	n.AddFlags("--bootstrap-expect", "2", "--join", n.Peer+","+name+":9875")
	harness.Launch(t, n)
	line, err := n.Process().WaitLine(harness.Context(t, 30*time.Second), name)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(line, "WARN") {
		t.Errorf("want a warning, got: %s", line)
	}
	harness.Eventually(t, 30*time.Second, "a second warning", func() error {
		if strings.Count(n.Process().Stderr(), name) < 2 {
			return errors.New("only one warning")
		}
		return nil
	})
	select {
	case <-n.Process().Done():
		t.Error("the server exited")
	default:
	}
}
