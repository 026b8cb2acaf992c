//go:build system || long

package main

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/fsm"
	"namesrv/test/system/harness"
)

const metricCompared = "namesrv_tables_compared_index"

// TestRollingUpgrade promises that three peers of the previous release can be upgraded one by one under writes, and that
// all three can then roll back in place. The whole scenario is played by a new leader with two old followers, by an old
// leader with two new ones, and by the upgraded cluster. No acknowledged write is lost, and all peers answer the same.
//
// It does not run beside the other tests. On an overloaded machine, the scenario's connections are closed as idle.
func TestRollingUpgrade(t *testing.T) {
	harness.NeedLinux(t, "requests from several addresses in 127.0.0.0/8")
	previous := harness.ReleaseBinary(t, harness.PreviousCommit)
	c := must(harness.NewCluster(previous, t.TempDir(), 3))(t)
	harness.CleanUp(t, c.Nodes...)
	harness.StartAll(t, c)
	first, second, last := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	awaitLevel(t, c, fsm.MinLevel)

	// The scenario's brokers are connected to one peer only, and are removed when this peer is upgraded.
	s := newScenario(t.Context(), last)
	t.Cleanup(s.close)
	s.begin()
	writers := harness.StartWriters(t, 1, c.Clients()...)
	for _, step := range []struct {
		round            string
		upgraded, leader *harness.Node
	}{{"new-leader", first, first}, {"old-leader", second, last}} {
		upgrade(t, step.upgraded, writers)
		harness.MakeLeader(t, c, step.leader)
		harness.AwaitReady(t, c.Nodes...)
		if s.play(step.round); s.err != nil {
			t.Fatalf("%s: %v", step.round, s.err)
		}
		writers.AwaitAck(t, time.Now())
		awaitComparison(t, step.leader)
		checkSameResponses(t, c)
		awaitLevel(t, c, fsm.MinLevel)
	}

	upgrade(t, last, writers)
	harness.AwaitReady(t, c.Nodes...)
	awaitLevel(t, c, fsm.Level)
	s.close()
	if s.play("upgraded"); s.err != nil {
		t.Fatalf("upgraded: %v", s.err)
	}
	checkAgreement(t, c, writers)

	for _, n := range c.Nodes {
		restartWith(t, previous, n, writers)
		awaitComparison(t, n)
	}
	harness.AwaitVoters(t, first, c.Nodes...)
	awaitLevel(t, c, fsm.MinLevel)
	checkAgreement(t, c, writers)
	writers.Check(t, c.Nodes...)
}

// checkAgreement checks that the peers accept writes, respond alike, and have never had different tables.
func checkAgreement(t *testing.T, c *harness.Cluster, writers *harness.Writers) {
	t.Helper()
	writers.AwaitAck(t, time.Now())
	awaitComparison(t, c.Nodes[0])
	checkSameResponses(t, c)
	for _, n := range c.Nodes {
		if harness.Metric(t, n, "namesrv_tables_differ") != 0 || strings.Contains(harness.Log(t, n), "different tables") {
			t.Errorf("%s has reported different tables", n.ID)
		}
	}
}

func upgrade(t *testing.T, n *harness.Node, writers *harness.Writers) {
	t.Helper()
	restartWith(t, harness.Binary(t), n, writers)
}

// restartWith restarts a peer with another binary. Writes are acknowledged while the peer is down.
func restartWith(t *testing.T, binary string, n *harness.Node, writers *harness.Writers) {
	t.Helper()
	n.SetBinary(binary)
	if !n.Stop() {
		t.Errorf("%s did not stop in time", n.ID)
	}
	writers.AwaitAck(t, time.Now())
	harness.Start(t, n)
	harness.AwaitReady(t, n)
}

// awaitComparison waits until the peers have compared tables that include all changes so far.
func awaitComparison(t *testing.T, n *harness.Node) {
	t.Helper()
	applied := harness.Metric(t, n, harness.MetricAppliedIndex)
	harness.Eventually(t, time.Minute, "a comparison of the tables", func() error {
		if index := harness.Metric(t, n, metricCompared); index < applied {
			return fmt.Errorf("compared at %v, want %v", index, applied)
		}
		return nil
	})
}

// ofWriters matches the names of the brokers, topics and keys of [harness.Writers].
var ofWriters = regexp.MustCompile(`writer|key:"w\d+-\d+"`)

// checkSameResponses compares the responses and backups of the peers, apart from the data that the writers are changing.
// The peers' own comparison is not enough, because it leaves out peers with another version of the checksum.
func checkSameResponses(t *testing.T, c *harness.Cluster) {
	t.Helper()
	harness.Eventually(t, 30*time.Second, "equal answers", func() error {
		var want []string
		for i, n := range c.Nodes {
			got, err := showAll(t.Context(), n)
			if err != nil {
				return err
			}
			backup, err := call(t.Context(), n, http.MethodGet, "/v1/snapshot", nil)
			if err != nil {
				return err
			}
			got = slices.DeleteFunc(append(got, records(t, backup)...), func(line string) bool {
				// A new setting is missing at old peers. The recorded data covers the settings.
				return ofWriters.MatchString(line) || strings.HasPrefix(line, "setting ")
			})
			if i > 0 && !slices.Equal(want, got) {
				return fmt.Errorf("- %s, + %s:\n%s%s", c.Nodes[0].ID, n.ID, onlyIn("-", want, got), onlyIn("+", got, want))
			}
			want = got
		}
		return nil
	})
}

func levelsOf(t *testing.T, n *harness.Node) levels {
	t.Helper()
	return must(readLevels(t.Context(), n))(t)
}

func awaitLevel(t *testing.T, c *harness.Cluster, want int) {
	t.Helper()
	harness.Eventually(t, 30*time.Second, fmt.Sprint("feature level ", want), func() error {
		for _, n := range c.Nodes {
			if level := levelsOf(t, n).Cluster; level != want {
				return fmt.Errorf("%s has %d", n.ID, level)
			}
		}
		return nil
	})
}
