//go:build system || long

package replicas

import (
	"testing"

	"namesrv/test/system/harness"
)

// missPromotions stops one of three voters, promotes two replicas, and kills the two other old voters. It returns the
// stopped voter, the promoted peers, and the output of the promotions.
func missPromotions(t *testing.T) (stale *harness.Node, promoted []*harness.Node, output string) {
	t.Helper()
	c, err := harness.NewCluster(harness.Binary(t), t.TempDir(), 5)
	if err != nil {
		t.Fatal(err)
	}
	harness.CleanUp(t, c.Nodes...)
	voters, promoted := c.Nodes[:3], c.Nodes[3:]
	stale = voters[0]
	if err := Start(t.Context(), voters, promoted); err != nil {
		t.Fatal(err)
	}
	awaitRoles(t, voters, promoted)
	stale.Stop()
	for _, n := range promoted {
		output += changeRole(t, voters[1], "promote", n)
	}
	harness.Put(t, promoted[0].Client, "promoted", "kept")
	for _, n := range promoted {
		harness.CheckKept(t, n, "promoted")
	}
	(&harness.Cluster{Nodes: voters[1:]}).Kill()
	return stale, promoted, output
}

// TestVoterThatMissedPromotions promises that "cluster promote" warns of a voter that is down, and that this voter later
// helps to elect a peer that it knows only as a replica.
func TestVoterThatMissedPromotions(t *testing.T) {
	harness.Parallel(t)
	stale, promoted, output := missPromotions(t)
	harness.CheckWords(t, output, "Warning: Voter "+stale.ID+" cannot be reached")
	harness.Launch(t, stale)
	harness.AwaitReady(t, stale, promoted[0], promoted[1])
	harness.CheckKept(t, stale, "promoted")
	harness.Put(t, stale.Client, "elected", "kept")
}
