package cluster

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestSnapshotCarriesEverything(t *testing.T) {
	simulate(t, func(t *testEnv) {
		n := single(t)
		for i := range 20 {
			propose(t, n, fmt.Sprint("c", i))
		}
		eventually(t, "own addresses", func() bool { return len(n.Node.applier.Now().Peers) == 1 })
		want, index := n.applier.All(), n.Applied()
		if err := n.raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		n.Close()
		n = reopen(t, n)
		waitFormed(t, n)
		catchUp(t, n)
		if diff := cmp.Diff(want, n.applier.All()); diff != "" {
			t.Error(diff)
		}
		if n.Applied() < index {
			t.Errorf("applied index %d after a restart, was %d", n.Applied(), index)
		}
		if p := n.Node.applier.Now().Peers[n.MemberID()]; p.GetClient() != "n1:9876" {
			t.Errorf("own addresses: %v", p)
		}
	})
}
