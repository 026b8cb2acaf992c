//go:build system || long

package operations

import (
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// tokenFlag returns the flag that commands need at a peer in a simulated host.
func tokenFlag(n *harness.Node) string {
	args := n.Args()
	return "--token-file=" + args[slices.Index(args, "--admin-token-file")+1]
}

// TestDoctorWithBrokenLink promises that all peers name a link that loses the packets from the leader to one follower.
// The printed command makes the follower take writes again, and the finding ends when the link is repaired.
func TestDoctorWithBrokenLink(t *testing.T) {
	harness.Parallel(t)
	c, network := harness.StartNetworkCluster(t)
	leader, followers := harness.Leader(t, c)
	cut, third, token := followers[0], followers[1], tokenFlag(leader)
	if err := network.Cut(slices.Index(c.Nodes, leader), slices.Index(c.Nodes, cut)); err != nil {
		t.Fatal(err)
	}
	if _, err := cut.Process().WaitLine(harness.Context(t, 10*time.Second), "this peer is alone"); err != nil {
		t.Errorf("without requests, %s does not notice that it is alone: %v", cut.ID, err)
	}
	if len(findings(t, leader, token)) == 0 {
		t.Errorf("doctor at the leader finds nothing, although %s is alone", cut.ID)
	}
	link, fix := "link-broken "+min(leader.ID, cut.ID), ""
	for _, n := range []*harness.Node{cut, leader, third} {
		fix = awaitFindingsWith(t, n, []string{token}, link, "alone "+cut.ID)[0].Fix
		harness.CheckWords(t, fix, leader.Peer, cut.Peer, "Run on "+third.ID)
	}
	t.Log(fix)
	runFixLine(t, third, harness.LastLine(fix)+" "+token)
	harness.Put(t, cut.Client, "link", "kept")
	awaitFindingsWith(t, third, []string{token}, link)
	if err := network.Heal(); err != nil {
		t.Fatal(err)
	}
	awaitFindingsWith(t, third, []string{token})
}

// TestDoctorAtOnceAfterCut promises that a peer reports itself if it loses its leader just before "namesrv doctor" asks.
func TestDoctorAtOnceAfterCut(t *testing.T) {
	harness.Parallel(t)
	c, network := harness.StartNetworkCluster(t)
	leader, followers := harness.Leader(t, c)
	if err := network.Cut(slices.Index(c.Nodes, leader), slices.Index(c.Nodes, followers[0])); err != nil {
		t.Fatal(err)
	}
	if len(findings(t, followers[0], tokenFlag(leader))) == 0 {
		t.Error("doctor finds nothing, although the peer reaches no leader")
	}
}

// TestDoctorDuringElections promises that changes of the leader, and a peer that has just come back, cause no finding about
// links or a missing leader.
func TestDoctorDuringElections(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	for range harness.ShortOrLong(1, 20) {
		leader, followers := harness.Leader(t, c)
		leader.Kill()
		found := findings(t, followers[0])
		harness.Sleep(t, time.Second) // the others try in vain to reach the peer
		harness.Start(t, leader)
		for _, n := range c.Nodes {
			found = append(found, findings(t, n)...)
		}
		wasSlow := slices.ContainsFunc(c.Nodes, func(n *harness.Node) bool { return strings.Contains(harness.Log(t, n), "this peer is alone") })
		for _, f := range found {
			if f.Rule == "link-broken" || f.Rule != "member-down" && !wasSlow {
				t.Errorf("%s: %s", f.Rule, f.Title)
			}
		}
	}
}
