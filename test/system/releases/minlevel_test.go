//go:build system || long

package main

import (
	"errors"
	"net/http"
	"slices"
	"testing"
	"time"

	"namesrv/fsm"
	"namesrv/test/system/harness"
)

const (
	upgradeStep     = "stop all peers of that release, install the new one, and start them"
	metricTerm      = "namesrv_raft_term"
	metricElections = "namesrv_raft_elections_total"
)

// TestRecordedQuorumReachesMinLevel promises that two of three peers of any release accept registrations after an upgrade.
// The level stays at the minimum until the third peer returns.
func TestRecordedQuorumReachesMinLevel(t *testing.T) {
	t.Parallel()
	names := harness.ShortOrLong([]string{"three-log"}, []string{"three-log", "three-snapshot"})
	for _, commit := range releases(t) {
		for _, r := range recordings {
			if !slices.Contains(names, r.name) {
				continue
			}
			t.Run(commit+"/"+r.name, func(t *testing.T) {
				harness.Parallel(t)
				c := unpack(t, commit, r)
				harness.CleanUp(t, c.Nodes...)
				quorum, late := &harness.Cluster{Nodes: c.Nodes[:2]}, c.Nodes[2]
				harness.StartAll(t, quorum)
				broker := harness.Registrations("upgraded", 1, 10*time.Minute)[0]
				for _, conn := range harness.DialAll(t, quorum) {
					harness.MustCall(t, conn, broker.Frame())
				}
				awaitLevel(t, quorum, fsm.MinLevel)

				harness.Start(t, late)
				awaitLevel(t, c, fsm.Level)
				harness.AwaitVoters(t, late, c.Nodes...)
				harness.AwaitBrokers(t, late, 30*time.Second, broker)
			})
		}
	}
}

// TestOldReleaseIsRefused attempts a rolling upgrade from a release below the minimum level. The first upgraded peer
// stays out and names the upgrade step. After the second, the old leader is the one that stays out. No write is lost.
func TestOldReleaseIsRefused(t *testing.T) {
	t.Parallel()
	const release020, release190 = "21dde2af", "1743fe52"
	for _, commit := range harness.ShortOrLong([]string{release190}, []string{release020, release190}) {
		t.Run(commit, func(t *testing.T) {
			harness.Parallel(t)
			c := must(harness.NewCluster(harness.ReleaseBinary(t, commit), t.TempDir(), 3))(t)
			harness.CleanUp(t, c.Nodes...)
			harness.StartAll(t, c)
			old, upgraded := harness.Leader(t, c)
			awaitLevel(t, c, levelsOf(t, old).Known)

			relaunchUpgraded(t, upgraded[0])
			harness.Put(t, old.Client, "old quorum", "kept")
			harness.Eventually(t, time.Minute, "the upgrade step in the status", func() error {
				status, err := call(t.Context(), upgraded[0], http.MethodGet, "/v1/status", nil)
				if err != nil {
					return err
				}
				return harness.Contains(status, upgradeStep)
			})
			awaitLogged(t, upgraded[0], upgradeStep)

			campaigns := harness.Metric(t, old, metricElections)
			relaunchUpgraded(t, upgraded[1])
			harness.AwaitReady(t, upgraded...)
			awaitLevel(t, &harness.Cluster{Nodes: upgraded}, fsm.MinLevel)
			term := harness.Metric(t, upgraded[0], metricTerm)
			harness.Put(t, upgraded[0].Client, "new quorum", "kept")
			awaitLogged(t, upgraded[1], upgradeStep)
			awaitLogged(t, old, "install a newer namesrv")
			harness.Eventually(t, time.Minute, "a failed campaign of the old peer", func() error {
				if harness.Metric(t, old, metricElections) <= campaigns {
					return errors.New("it has not been a candidate")
				}
				return nil
			})
			if now := harness.Metric(t, upgraded[0], metricTerm); now != term {
				t.Errorf("the term has risen from %v to %v", term, now)
			}

			relaunchUpgraded(t, old)
			harness.AwaitReady(t, c.Nodes...)
			awaitLevel(t, c, fsm.Level)
			for _, n := range c.Nodes {
				harness.CheckKept(t, n, "old quorum", "new quorum")
			}
		})
	}
}

// relaunchUpgraded does not wait for the peer, which may not find a leader.
func relaunchUpgraded(t *testing.T, n *harness.Node) {
	t.Helper()
	n.Stop()
	n.SetBinary(harness.Binary(t))
	harness.Launch(t, n)
}

func awaitLogged(t *testing.T, n *harness.Node, text string) {
	t.Helper()
	harness.Eventually(t, time.Minute, "a log line of "+n.ID, func() error {
		return harness.Contains([]byte(harness.Log(t, n)), text)
	})
}
