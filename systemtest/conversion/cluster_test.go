//go:build system || long

package conversion

import (
	"cmp"
	"encoding/json"
	"os"
	"slices"
	"testing"
	"time"

	"namesrv/systemtest/harness"
)

// TestCluster follows docs/upgrade.md for three peers that were killed under writes. It promises that all peers then have
// equal tables with every acknowledged write.
// It runs by itself, because it must compare all answers before the silent brokers in its tables expire.
func TestCluster(t *testing.T) {
	for name, start := range map[string]func(*testing.T) *harness.Cluster{"log": startOldCluster, "snapshot": growOldCluster} {
		t.Run(name, func(t *testing.T) {
			harness.Parallel(t)
			c := start(t)
			newWorkload(7).run(t, c.Nodes[1], 100)
			want := shown(t, c.Nodes[0])
			writers := harness.StartWriters(t, 4, c.Clients()...)
			writers.AwaitAcks(t, 500)
			c.Kill()
			writers.Stop()

			for _, n := range c.Nodes {
				n.SetBinary(harness.Binary(t))
				harness.FailsToStart(t, n, "has format 1", "namesrv recover", "Nothing was changed")
			}
			chosen := slices.MaxFunc(c.Nodes, func(a, b *harness.Node) int {
				x, y := survey(t, a), survey(t, b)
				return cmp.Or(cmp.Compare(x.LastTerm, y.LastTerm), cmp.Compare(x.LastIndex, y.LastIndex))
			})
			survey(t, chosen, "--yes")
			harness.Start(t, chosen)
			for _, n := range c.Nodes {
				if n != chosen {
					if err := os.RemoveAll(n.DataDir()); err != nil {
						t.Fatal(err)
					}
					join(t, chosen, n)
				}
			}
			harness.AwaitVoters(t, chosen, c.Nodes...)
			harness.AwaitReady(t, c.Nodes...)
			writers.Check(t, c.Nodes...)
			now := shown(t, chosen)
			for _, list := range []string{"106 map[] 0", "206 map[] 0"} { // the writers have added brokers and topics
				want[list] = now[list]
			}
			checkShown(t, want, c.Nodes...)
			harness.SameAnswers(t, c.Clients(), harness.Topics(t, chosen.Client))
		})
	}
}

func startOldCluster(t *testing.T) *harness.Cluster {
	c := harness.PrepareCluster(t)
	for _, n := range c.Nodes {
		n.SetBinary(harness.ReleaseBinary(t, harness.Format1))
	}
	harness.StartAll(t, c)
	harness.AwaitVoters(t, c.Nodes[0], c.Nodes...)
	return c
}

// growOldCluster returns a cluster of format 1 in which each peer has a snapshot.
func growOldCluster(t *testing.T) *harness.Cluster {
	first := startOld(t)
	registerLarge(t, first)
	snapshotOld(t, first)
	c := &harness.Cluster{Nodes: []*harness.Node{first}}
	for _, id := range []string{"n2", "n3"} {
		n := harness.PrepareNode(t, id, "--bootstrap-expect", "0")
		n.SetBinary(harness.ReleaseBinary(t, harness.Format1))
		join(t, first, n)
		c.Nodes = append(c.Nodes, n)
	}
	harness.AwaitVoters(t, first, c.Nodes...)
	harness.AwaitReady(t, c.Nodes...)
	return c
}

// join starts a peer with an empty directory, and adds it to the cluster of a member.
func join(t *testing.T, member, n *harness.Node) {
	t.Helper()
	harness.Launch(t, n)
	harness.Eventually(t, time.Minute, n.ID+" answers", func() error {
		_, err := n.Scrape(t.Context())
		return err
	})
	harness.MustCommand(t, member, "cluster", "join", n.ID, n.Peer)
}

type surveyed struct {
	Format    int
	LastTerm  uint64 `json:"last_term"`
	LastIndex uint64 `json:"last_index"`
	Members   []string
}

func survey(t *testing.T, n *harness.Node, flags ...string) (s surveyed) {
	t.Helper()
	_, stdout, stderr := harness.Run(t, append([]string{"recover", "--data-dir", n.DataDir(), "-o", "json"}, flags...)...)
	if err := json.Unmarshal([]byte(stdout), &s); err != nil || s.Format != 1 || len(s.Members) != 3 {
		t.Fatalf("recover at %s: %s%s", n.ID, stdout, stderr)
	}
	return s
}
