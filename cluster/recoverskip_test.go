package cluster

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/disk"
	"namesrv/cluster/recovery"
	"namesrv/internal/testutil/testmachine"
)

// appendRaw writes an entry to the log of a closed node, without the checks with which a leader refuses invalid
// entries.
func appendRaw(t *testEnv, n *testNode, data []byte) (index uint64) {
	t.Helper()
	dir, store, err := disk.OpenExisting(n.cfg.DataDir, n.cfg.Logger)
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	last, err := store.LastIndex()
	var before raft.Log
	if err == nil {
		err = store.GetLog(last, &before)
	}
	if err == nil {
		err = store.StoreLog(&raft.Log{Index: last + 1, Term: before.Term, Data: data})
	}
	if err != nil {
		t.Fatal(err)
	}
	return last + 1
}

// TestRecoverWithoutAnEntry promises that recovery can skip an entry that stops a member at each start. All other
// entries must be kept.
func TestRecoverWithoutAnEntry(t *testing.T) {
	simulate(t, func(t *testEnv) {
		n := single(t)
		propose(t, n, "a")
		n.Close()
		bad := appendRaw(t, n, []byte{8, 1, 16, 77})
		worse := appendRaw(t, n, mustMarshal(t, &clusterpb.Envelope{Version: 1, Kind: clusterpb.Envelope_KIND_APP, Payload: []byte("unknown")}))
		appendRaw(t, n, mustMarshal(t, &clusterpb.Envelope{Version: 1, Kind: clusterpb.Envelope_KIND_APP, Payload: []byte("b")}))

		cfg := recoverConfig(n.cfg.DataDir)
		stopped := new(BadEntryError)
		if _, err := recovery.Recover(cfg); !errors.As(err, &stopped) || stopped.Index != bad {
			t.Errorf("plain recovery: %v, want a BadEntryError for entry %d", err, bad)
		}
		found, err := recovery.SurveyDir(cfg)
		if err != nil || len(found.Entries) != 2 || found.Entries[0].Index != bad || found.Entries[1].Index != worse ||
			found.Entries[0].Problem == "" || found.Entries[1].What != "unknown" {
			t.Errorf("%+v, %v", found.Entries, err)
		}
		cfg.Skip = []uint64{found.LastIndex + 1}
		if _, err := recovery.Recover(cfg); err == nil || !strings.Contains(err.Error(), "the log ends at") {
			t.Errorf("an entry that is not there: %v", err)
		}
		cfg.Skip = []uint64{bad, worse}
		for range 2 { // a recovery can be repeated, in case it is interrupted
			time.Sleep(time.Second) // snapshots are named after the time
			cfg.Applier = new(testmachine.List)
			if _, err := recovery.Recover(cfg); err != nil {
				t.Fatal(err)
			}
		}
		n = reopen(t, n)
		propose(t, n, "c")
		if want := []string{"init", "a", "b", "c"}; !slices.Equal(n.applier.All(), want) {
			t.Errorf("%q, want %q", n.applier.All(), want)
		}
	})
}
