//go:build system || long

package operations

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// awaitFindings waits until "namesrv doctor" at a peer shows exactly the given problems, as describeFindings writes them.
func awaitFindings(t *testing.T, at *harness.Node, want ...string) []finding {
	t.Helper()
	return awaitFindingsWith(t, at, nil, want...)
}

// awaitFindingsWith is like awaitFindings, and passes flags to the command.
func awaitFindingsWith(t *testing.T, at *harness.Node, flags []string, want ...string) (found []finding) {
	t.Helper()
	harness.Eventually(t, time.Minute, "problems at "+at.ID, func() error {
		if found = findings(t, at, flags...); !slices.Equal(describeFindings(found), want) {
			return fmt.Errorf("%q, want %q", describeFindings(found), want)
		}
		return nil
	})
	return found
}

// restartEmpty restarts a peer with an empty data directory, and waits until it asks to be replaced.
func restartEmpty(t *testing.T, n *harness.Node) {
	t.Helper()
	n.Kill()
	if err := os.RemoveAll(n.DataDir()); err != nil {
		t.Fatal(err)
	}
	harness.Launch(t, n)
	if _, err := n.Process().WaitLine(harness.Context(t, 30*time.Second), "--replace"); err != nil {
		t.Fatal(err)
	}
}

// runFixLine runs one line of a fix at a peer.
func runFixLine(t *testing.T, at *harness.Node, line string) {
	t.Helper()
	harness.MustCommand(t, at, strings.Fields(strings.TrimPrefix(line, "namesrv "))...)
}

// TestDoctorWithoutMajority promises that a lost majority is the first problem that "namesrv doctor" shows, and that it
// points to docs/recover.md instead of "namesrv cluster remove", which needs a majority.
func TestDoctorWithoutMajority(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	c.Nodes[1].Kill()
	c.Nodes[2].Kill()
	found := awaitFindings(t, c.Nodes[0], "majority-lost n2", "member-down n2", "member-down n3")
	harness.CheckWords(t, found[0].Fix, "docs/recover.md")
	_, text, _ := harness.Command(t, c.Nodes[0], "doctor")
	if t.Log(text); strings.Contains(text, "cluster remove") {
		t.Error("doctor advises to remove a member")
	}
	harness.Start(t, c.Nodes[1])
	awaitFindings(t, c.Nodes[0], "member-down n3")
}

// TestDoctorWithEmptyDisk promises that all peers show the command that replaces a peer which has lost its data
// directory, also this peer itself, and that the command works.
func TestDoctorWithEmptyDisk(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	_, followers := harness.Leader(t, c)
	wiped := followers[0]
	restartEmpty(t, wiped)
	want := "namesrv cluster join " + wiped.ID + " " + wiped.Peer + " --replace"
	for _, n := range c.Nodes {
		harness.Eventually(t, 30*time.Second, "the command at "+n.ID, func() error {
			if found := findings(t, n); len(found) != 1 || !strings.HasSuffix(found[0].Fix, ": "+want) {
				return fmt.Errorf("%+v", found)
			}
			return nil
		})
	}
	runFixLine(t, followers[1], want)
	awaitFindings(t, followers[1])
}

// If all initial peers lose their data, they bootstrap again without a member that joined later. Its doctor must say
// so, and the recovery that it suggests must keep the data.
func TestDoctorAfterSecondBootstrap(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	fourth := harness.StartNewcomer(t, "n4", "--join", c.Nodes[0].Peer)
	harness.MustCommand(t, c.Nodes[0], "kv", "put", "app", "key", "kept")
	harness.MustCommand(t, c.Nodes[0], "cluster", "join", fourth.ID, fourth.Peer)
	awaitFindings(t, fourth)
	c.Kill()
	for _, n := range c.Nodes {
		if err := os.RemoveAll(n.DataDir()); err != nil {
			t.Fatal(err)
		}
	}
	harness.StartAll(t, c)
	awaitReport(t, fourth, "doctor", 1, "n1, n2 and n3 now belong to another cluster", "docs/recover.md")

	c.Kill()
	fourth.Stop()
	if code, _, stderr := harness.Run(t, "recover", "--data-dir", fourth.DataDir(), "--yes"); code != 0 {
		t.Fatal(stderr)
	}
	harness.Start(t, fourth)
	awaitReport(t, fourth, "kv get app key", 0, "kept")
}
