//go:build system || long

package operations

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/test/system/harness"
)

// TestDifferentTablesAreFound promises that a peer with a changed table stops within a minute, and the others report it, whether the
// cluster is idle or not, and that the commands from "namesrv doctor" repair it.
func TestDifferentTablesAreFound(t *testing.T) {
	harness.Parallel(t)
	for name, writers := range map[string]int{"idle": 0, "writes": 1} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := harness.StartCluster(t)
			damaged, other := c.Nodes[0], c.Nodes[1]
			harness.Put(t, damaged.Client, "key", "original")
			damaged.Kill()
			changeLog(t, damaged, "original", "modified")
			harness.Start(t, damaged)
			harness.MakeLeader(t, c, damaged)
			harness.StartWriters(t, writers, c.Clients(damaged)...)
			began := time.Now()
			intact := &harness.Cluster{Nodes: c.Nodes[1:]}
			awaitMetric(t, intact, "namesrv_tables_differ", func(v float64) bool { return v == 1 })
			awaitRetired(t, damaged, "has other tables")
			harness.AwaitReady(t, intact.Nodes...)
			t.Logf("found after %v", harness.Since(began))
			var fix string
			for _, n := range intact.Nodes {
				first := findings(t, n)[0]
				if fix = first.Fix; first.Rule != "tables-differ" || len(first.About) != 1 || first.About[0].Name != damaged.ID {
					t.Fatalf("first problem at %s: %+v", n.ID, first)
				}
			}
			_, command, found := strings.Cut(fix, "for a bug report. Then run on another peer: ")
			if !found {
				t.Fatalf("the fix does not say how to replace the peer: %s", fix)
			}
			restartEmpty(t, damaged)
			runFixLine(t, other, command)
			awaitMetric(t, c, "namesrv_tables_not_compared", func(v float64) bool { return v == 0 })
			awaitMetric(t, c, "namesrv_tables_differ", func(v float64) bool { return v == 0 })
		})
	}
}

// TestEqualTablesAreNotReported promises that a peer that has got a snapshot from the leader and one that has restarted
// from its own snapshot are compared under writes, and that no difference is ever reported.
func TestEqualTablesAreNotReported(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	leader, followers := harness.Leader(t, c)
	harness.StartWriters(t, 1, leader.Client)
	followers[0].Kill()
	turn := 0
	harness.Eventually(t, 2*time.Minute, "snapshots", func() error {
		turn++
		harness.Put(t, leader.Client, "large", fmt.Sprint(turn, strings.Repeat("x", 1<<20)))
		for _, n := range []*harness.Node{leader, followers[1]} {
			if harness.Metric(t, n, "namesrv_raft_snapshot_index") == 0 {
				return fmt.Errorf("%s has none", n.ID)
			}
		}
		return nil
	})
	restartEmpty(t, followers[0])
	harness.MustCommand(t, leader, "cluster", "join", followers[0].ID, followers[0].Peer, "--replace")
	followers[1].Kill()
	harness.Start(t, followers[1])
	applied := harness.Metric(t, leader, "namesrv_raft_applied_index")
	awaitMetric(t, c, "namesrv_tables_compared_index", func(v float64) bool { return v >= applied })
	awaitMetric(t, c, "namesrv_table_comparisons_total", func(v float64) bool { return v > 0 })
	for _, n := range c.Nodes {
		if harness.Metric(t, n, "namesrv_tables_differ") != 0 || strings.Contains(harness.Log(t, n), "different tables") {
			t.Errorf("%s has reported a difference", n.ID)
		}
	}
}

// awaitMetric waits for at most a minute until a metric has a wanted value at all peers.
func awaitMetric(t *testing.T, c *harness.Cluster, name string, wanted func(float64) bool) {
	t.Helper()
	harness.Eventually(t, time.Minute, name, func() error {
		for _, n := range c.Nodes {
			if value := harness.Metric(t, n, name); !wanted(value) {
				return fmt.Errorf("%v at %s", value, n.ID)
			}
		}
		return nil
	})
}

// changeLog replaces a text in the Raft log of a stopped peer by one of the same length, like a damaged disk could. It
// removes the checksum, which the entries of earlier releases lack, too.
func changeLog(t *testing.T, n *harness.Node, from, to string) {
	t.Helper()
	log := harness.OpenLog(t, n)
	defer log.Close()
	for index := harness.LastEntry(t, log).Index; ; index-- {
		var entry raft.Log
		if err := log.GetLog(index, &entry); err != nil {
			t.Fatalf("no log entry contains %q: %v", from, err)
		}
		if bytes.Contains(entry.Data, []byte(from)) {
			entry.Data, entry.Extensions = bytes.ReplaceAll(entry.Data, []byte(from), []byte(to)), nil
			if err := log.StoreLog(&entry); err != nil {
				t.Fatal(err)
			}
			return
		}
	}
}
