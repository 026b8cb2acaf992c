//go:build system || long

package operations

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestMoreReplicas promises that a cluster of three peers can grow to five and shrink again with the settings of the
// Helm chart in the folder deploy. The chart gives all pods the number of replicas as --bootstrap-expect, and the
// addresses of all replicas as --join.
func TestMoreReplicas(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	first := c.Nodes[0]
	harness.MustCommand(t, first, "kv", "put", "space", "key", "value")

	all := slices.Clone(c.Nodes)
	for _, id := range []string{"n4", "n5"} {
		all = append(all, harness.PrepareNode(t, id))
	}
	setReplicas(all)
	for _, added := range all[3:] {
		harness.Launch(t, added)
		harness.Eventually(t, 30*time.Second, added.ID+" can join", func() error {
			_, err := added.Metric(t.Context(), harness.MetricTerm)
			return err
		})
		harness.CheckNotMember(t, added)
		harness.MustCommand(t, first, "cluster", "join", added.ID, added.Peer)
	}
	restart(t, all)
	harness.AwaitVoters(t, first, all...)

	for _, removed := range all[3:] {
		harness.MustCommand(t, first, "cluster", "remove", removed.ID)
		removed.Stop()
	}
	setReplicas(c.Nodes)
	restart(t, c.Nodes)
	harness.AwaitVoters(t, first, c.Nodes...)
	harness.CheckWords(t, harness.MustCommand(t, c.Nodes[2], "kv", "get", "space", "key"), "value")
}

// setReplicas changes the flags for the next start of the servers. The Helm chart sets the same flags when the
// operator changes the number of replicas.
func setReplicas(nodes []*harness.Node) {
	var peers []string
	for _, n := range nodes {
		peers = append(peers, n.Peer)
	}
	for _, n := range nodes {
		n.AddFlags("--bootstrap-expect", strconv.Itoa(len(nodes)), "--join", strings.Join(peers, ","))
	}
}

// restart restarts one server after another, beginning with the last. Kubernetes does the same with the pods of a
// StatefulSet.
func restart(t *testing.T, nodes []*harness.Node) {
	t.Helper()
	for _, n := range slices.Backward(nodes) {
		n.Stop()
		harness.Start(t, n)
		harness.AwaitReady(t, n)
	}
}
