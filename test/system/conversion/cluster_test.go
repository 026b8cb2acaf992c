//go:build system || long

package conversion

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestCluster follows docs/reference/upgrades.md for three peers that were killed under writes. It promises that all
// peers then have equal tables with every acknowledged write.
// It runs by itself, because it must compare all responses before the silent brokers in its tables expire.
func TestCluster(t *testing.T) {
	for _, name := range []string{"three-log", "three-snapshot"} {
		t.Run(name, func(t *testing.T) {
			harness.Parallel(t)
			c := harness.PrepareCluster(t)
			r := unpack(t, name, filepath.Dir(c.Nodes[0].Dir))
			for _, n := range c.Nodes {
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
			checkAcknowledged(t, r, c.Nodes...)
			checkShown(t, r.responses(t), c.Nodes...)
			harness.SameResponses(t, c.Clients(), harness.Topics(t, chosen.Client))
		})
	}
}

func checkAcknowledged(t *testing.T, r recording, nodes ...*harness.Node) {
	t.Helper()
	var keys []string
	r.decode(t, "acknowledged.json", &keys)
	for _, n := range nodes {
		stored := harness.KVList(t, n, "acknowledged")
		for _, key := range keys {
			if stored[key] != key {
				t.Errorf("%s has the value %q for the acknowledged key %s", n.ID, stored[key], key)
			}
		}
	}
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
