package harness

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// logLines limits how much of each server's log is printed after a failed test.
const logLines = 60

// CleanUp kills the given servers when the test ends. If the test failed, it prints the end of their logs.
func CleanUp(t *testing.T, nodes ...*Node) {
	t.Helper()
	t.Cleanup(func() {
		killAll(nodes)
		for _, n := range nodes {
			if t.Failed() {
				lines := strings.Split(strings.TrimSpace(Log(t, n)), "\n")
				t.Logf("end of the log of %s:\n%s", n.ID, strings.Join(lines[max(0, len(lines)-logLines):], "\n"))
			}
		}
	})
}

// Log returns everything that a server has printed since its first start.
func Log(t *testing.T, n *Node) string {
	t.Helper()
	text, err := os.ReadFile(n.LogFile())
	if err != nil {
		t.Error(err)
	}
	return string(text)
}

// PrepareNode returns a server that forms a cluster of one when it is started.
func PrepareNode(t *testing.T, id string, flags ...string) *Node {
	t.Helper()
	n, err := NewNode(Binary(t), id, t.TempDir(), flags...)
	if err != nil {
		t.Fatal(err)
	}
	CleanUp(t, n)
	return n
}

// StartNode starts a server that forms a cluster of one.
func StartNode(t *testing.T, id string, flags ...string) *Node {
	t.Helper()
	n := PrepareNode(t, id, flags...)
	Start(t, n)
	return n
}

// StartNewcomer starts a server that waits until an operator joins it to a cluster.
func StartNewcomer(t *testing.T, id string, flags ...string) *Node {
	t.Helper()
	n := PrepareNode(t, id, append([]string{"--bootstrap-expect", "0"}, flags...)...)
	Launch(t, n)
	Eventually(t, 30*time.Second, n.ID+" answers over HTTP", func() error {
		_, err := n.Metric(t.Context(), MetricTerm)
		return err
	})
	return n
}

// Launch starts the process of a server and does not wait until it serves clients.
func Launch(t *testing.T, n *Node) {
	t.Helper()
	if err := n.Launch(); err != nil {
		t.Fatal(err)
	}
}

// Start starts a server and waits until it serves clients.
func Start(t *testing.T, n *Node) {
	t.Helper()
	if err := n.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// PrepareCluster returns a cluster of three servers that do not run yet. Start them with [StartAll].
func PrepareCluster(t *testing.T, flags ...string) *Cluster {
	t.Helper()
	c, err := NewCluster(Binary(t), t.TempDir(), 3, flags...)
	if err != nil {
		t.Fatal(err)
	}
	CleanUp(t, c.Nodes...)
	return c
}

// StartCluster starts a cluster of three servers.
func StartCluster(t *testing.T, flags ...string) *Cluster {
	t.Helper()
	c := PrepareCluster(t, flags...)
	StartAll(t, c)
	return c
}

// StartNetworkCluster starts a cluster of three servers. Each server has its own Linux network namespace, so that the
// links between them can be cut or slowed down.
func StartNetworkCluster(t *testing.T, flags ...string) (*Cluster, *Network) {
	t.Helper()
	network := startNetwork(t, 3)
	c, err := network.NewCluster(Binary(t), t.TempDir(), flags...)
	if err != nil {
		t.Fatal(err)
	}
	CleanUp(t, c.Nodes...)
	StartAll(t, c)
	return c, network
}

func startNetwork(t *testing.T, size int) *Network {
	t.Helper()
	network, err := NewNetwork(size)
	NeedFault(t, err)
	t.Cleanup(func() {
		if err := network.Close(); err != nil {
			t.Error(err)
		}
	})
	return network
}

// StartAll starts all servers of a cluster and waits until they are ready for clients.
func StartAll(t *testing.T, c *Cluster) {
	t.Helper()
	if err := c.Start(Context(t, time.Minute)); err != nil {
		t.Fatal(err)
	}
}

// AwaitReady waits until the servers report that they are ready for clients.
func AwaitReady(t *testing.T, nodes ...*Node) {
	t.Helper()
	if err := (&Cluster{Nodes: nodes}).AwaitReady(Context(t, time.Minute)); err != nil {
		t.Fatal(err)
	}
}

// SecretFlags creates a secret and returns the command line flags that make a server use it. All members of a cluster
// need the same secret.
func SecretFlags(t *testing.T) []string {
	t.Helper()
	file, err := NewSecret(Binary(t), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return []string{"--peer-secret-file", file}
}

// Signal sends a signal to a server. SIGSTOP pauses it, and SIGCONT resumes it.
func Signal(t *testing.T, n *Node, sig syscall.Signal) {
	t.Helper()
	if err := n.Process().Signal(sig); err != nil {
		t.Fatal(err)
	}
}
