//go:build system || long

package operations

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/test/system/harness"
)

func restoreState(t *testing.T, n *harness.Node) (api.RestoreState, error) {
	client, err := n.AdminClient()
	if err != nil {
		return api.RestoreState{}, err
	}
	return client.RestoreState(t.Context())
}

// TestEveryPeerKnowsTheLastRestore promises that GET /v1/snapshot/restore gives the same ID on all peers, also after a
// restart, and that it fails without a leader.
func TestEveryPeerKnowsTheLastRestore(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	leader, followers := harness.Leader(t, c)
	check := func(want string, nodes ...*harness.Node) {
		t.Helper()
		for _, n := range nodes {
			if got, err := restoreState(t, n); err != nil || got != (api.RestoreState{Restored: want}) {
				t.Errorf("%s says %+v, %v, want the restore %q", n.ID, got, err, want)
			}
		}
	}
	check("", c.Nodes...)
	file := filepath.Join(t.TempDir(), "backup")
	harness.MustCommand(t, leader, "snapshot", "save", file)
	var last string
	for _, n := range followers {
		var restored api.Restored
		output := harness.MustCommand(t, n, "snapshot", "restore", file, "-o", "json")
		if err := json.Unmarshal([]byte(output), &restored); err != nil {
			t.Fatal(err)
		}
		if restored.ID == "" || restored.ID == last {
			t.Fatalf("the restore has the ID %q after %q", restored.ID, last)
		}
		last = restored.ID
		check(last, c.Nodes...)
	}
	followers[1].Kill()
	harness.Start(t, followers[1])
	harness.AwaitReady(t, followers[1])
	check(last, followers[1])

	followers[0].Kill()
	followers[1].Kill()
	harness.Eventually(t, 30*time.Second, "an error without a leader", func() error {
		if state, err := restoreState(t, leader); !errors.Is(err, api.ErrNoLeader) {
			return fmt.Errorf("got %+v, %v", state, err)
		}
		return nil
	})
}
