package cluster

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"namesrv/cluster/disk"
	"namesrv/cluster/recovery"
)

func takeSnapshot(t *testEnv, n *testNode) {
	t.Helper()
	if err := n.raft().Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
}

// withOldLog returns a stopped server with a snapshot and a later write, and its raft.db from two terms earlier.
func withOldLog(t *testEnv) (n *testNode, oldLog string) {
	t.Helper()
	n = single(t)
	n.Close()
	oldLog = filesIn(t, n.cfg.DataDir)["raft.db"]
	for _, command := range []string{"a", "b"} {
		n.Close()
		n = reopen(t, n)
		propose(t, n, command)
	}
	catchUp(t, n) // until then, a member does not save its applied index
	takeSnapshot(t, n)
	propose(t, n, "only in the log")
	eventually(t, "the applied index is saved", func() bool {
		saved, _ := n.dir.Applied()
		return saved.Index == n.Applied()
	})
	n.Close()
	return n, oldLog
}

func TestRecoverWithoutTheLog(t *testing.T) {
	for name, tt := range map[string]struct{ isOldCopy, triesToStart bool }{
		"deleted": {}, "deleted, and a start was refused": {triesToStart: true}, "old copy": {isOldCopy: true},
	} {
		t.Run(name, simulated(func(t *testEnv) {
			n, oldLog := withOldLog(t)
			dir := n.cfg.DataDir
			if intact, err := recovery.SurveyDir(recoverConfig(dir)); err != nil || intact.Loss != "" {
				t.Fatalf("the intact directory: %+v, %v", intact, err)
			}
			err := os.Remove(filepath.Join(dir, "raft.db"))
			if tt.isOldCopy {
				err = os.WriteFile(filepath.Join(dir, "raft.db"), []byte(oldLog), 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
			if tt.triesToStart && !errors.Is(tryStart(t, n), disk.ErrDamaged) {
				t.Fatal("the start was not refused")
			}
			before := filesIn(t, dir)
			if found, err := recovery.SurveyDir(recoverConfig(dir)); err != nil || found.Loss == "" {
				t.Errorf("the survey reports no loss: %+v, %v", found, err)
			}
			if _, hadLog := before["raft.db"]; !hadLog && !maps.Equal(before, filesIn(t, dir)) {
				t.Error("the survey has changed the directory")
			}
			found, err := recovery.Recover(recoverConfig(dir))
			if err != nil {
				t.Fatal(err)
			}
			if found.Loss == "" {
				t.Error("the recovery reports no loss")
			}
			n = reopen(t, n)
			propose(t, n, "c")
			if term, _ := n.lastEntry(); term <= found.LastTerm {
				t.Errorf("the term went back from %d to %d", found.LastTerm, term)
			}
			takeSnapshot(t, n)
			n.Close()
			n = reopen(t, n)
			catchUp(t, n)
			if got, want := n.applier.All(), []string{"init", "a", "b", "c"}; !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		}))
	}
}

// TestRecoverBesideANewerUnusableSnapshot has a snapshot that a start would prefer to that of the recovery.
func TestRecoverBesideANewerUnusableSnapshot(t *testing.T) {
	simulate(t, func(t *testEnv) {
		n, oldLog := withOldLog(t)
		dir := n.cfg.DataDir
		snapshots, _ := filepath.Glob(filepath.Join(dir, "snapshots", "*"))
		err := errors.Join(os.WriteFile(filepath.Join(snapshots[0], "meta.json"), []byte("damaged"), 0o600),
			os.WriteFile(filepath.Join(dir, "raft.db"), []byte(oldLog), 0o600))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := recovery.Recover(recoverConfig(dir)); err == nil || !strings.Contains(err.Error(), snapshots[0]) {
			t.Fatalf("got %v, want an error with the path of the snapshot", err)
		}
		if err := os.RemoveAll(snapshots[0]); err != nil {
			t.Fatal(err)
		}
		if found, err := recovery.Recover(recoverConfig(dir)); err != nil || found.Loss == "" {
			t.Fatalf("without the snapshot: %+v, %v", found, err)
		}
		propose(t, reopen(t, n), "c")
	})
}
