package recovery

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"uuid"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"context"
	"net"
	"time"

	"namesrv/cluster"
	"namesrv/cluster/disk"
	"namesrv/internal/testutil/testmachine"
)

// runStandalone runs a cluster of one until it has applied the given commands, and returns all commands in its state.
func runStandalone(t *testing.T, dir string, commands ...string) []string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	list := new(testmachine.List)
	n, err := cluster.Open(cluster.Config{
		NodeID: "n1", DataDir: dir, Listener: l, Advertise: l.Addr().String(), Single: true, Profile: cluster.LAN, StateMachine: list,
		Init:  func(map[string]string) []byte { return []byte("init") },
		Lead:  func(ctx context.Context, _ cluster.Leadership) { <-ctx.Done() },
		Fatal: func(err error) { t.Error(err) }, Logger: hclog.NewNullLogger(), Advise: func(error) string { return "" },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for !n.IsLeader() && ctx.Err() == nil {
		time.Sleep(5 * time.Millisecond)
	}
	for _, c := range commands {
		if _, err := n.Propose(ctx, []byte(c)); err != nil {
			t.Fatal(err)
		}
	}
	return list.All()
}

// halfDeleted is a log that fails after it has deleted its newest entries, as if the process had been killed.
type halfDeleted struct{ raft.LogStore }

func (h halfDeleted) DeleteRange(_, last uint64) error {
	return errors.Join(errors.New("killed"), h.LogStore.DeleteRange(last-1, last))
}

// TestRecoverAfterAnInterruptedOne promises that a recovery can be repeated if its process was killed while it deleted
// the old log.
func TestRecoverAfterAnInterruptedOne(t *testing.T) {
	cfg := Config{DataDir: t.TempDir(), Applier: new(testmachine.List), Describe: func(command []byte) string { return string(command) }, Logger: hclog.NewNullLogger()}
	runStandalone(t, cfg.DataDir, "a", "b", "c")
	dir, store, err := disk.OpenExisting(cfg.DataDir, cfg.Logger)
	if err != nil {
		t.Fatal(err)
	}
	found, err := survey(&cfg, dir, store)
	if err != nil {
		t.Fatal(err)
	}
	found.NewCluster = uuid.NewV4().String()
	cfg.Advertise, store.LogStore = found.Advertise, halfDeleted{store.LogStore}
	if err := rewrite(cfg, store, found); err == nil || !strings.Contains(err.Error(), "killed") {
		t.Fatalf("the interrupted recovery: %v", err)
	}
	if err := dir.Close(); err != nil {
		t.Fatal(err)
	}
	cfg.Advertise, cfg.Applier = "", new(testmachine.List)
	if _, err := Recover(cfg); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"init", "a", "b", "c", "d"}, runStandalone(t, cfg.DataDir, "d")); diff != "" {
		t.Error(diff)
	}
}

// TestUnusableSnapshotAfterARecovery damages the snapshot that holds all data. A server must not start without it.
func TestUnusableSnapshotAfterARecovery(t *testing.T) {
	overwrite := func(path string) error { return os.WriteFile(path, []byte("oops"), 0o600) }
	makeUnreadable := func(path string) error { return errors.Join(os.Remove(path), os.Mkdir(path, 0o700)) }
	for _, tt := range []struct {
		file      string
		damage    func(path string) error
		isDamaged bool // or else only unreadable
	}{
		{"meta.crc", overwrite, true}, {"meta.json", overwrite, true}, {"state.bin", overwrite, true},
		{"meta.json", os.Remove, true}, {"meta.crc", makeUnreadable, false},
	} {
		for _, recoveries := range []int{1, 2} { // the first of two leaves an older snapshot
			dir, snapshot := recovered(t, recoveries)
			if err := tt.damage(filepath.Join(snapshot, tt.file)); err != nil {
				t.Fatal(err)
			}
			before := contentOf(t, dir)
			err := openStore(t, dir)
			namesFile := err != nil && strings.Contains(err.Error(), snapshot) && strings.Contains(err.Error(), tt.file)
			if !namesFile || errors.Is(err, disk.ErrDamaged) != tt.isDamaged {
				t.Errorf("%s after %d recoveries: %v", tt.file, recoveries, err)
			}
			if !maps.Equal(before, contentOf(t, dir)) {
				t.Errorf("%s after %d recoveries: the directory was changed", tt.file, recoveries)
			}
		}
	}
}

func TestDeletedSnapshotAfterARecovery(t *testing.T) {
	dir, snapshot := recovered(t, 1)
	if err := os.RemoveAll(snapshot); err != nil {
		t.Fatal(err)
	}
	if err := openStore(t, dir); !errors.Is(err, disk.ErrDamaged) {
		t.Errorf("got %v, want %v", err, disk.ErrDamaged)
	}
}

// recovered returns a data directory that has just been recovered, and its newest snapshot.
func recovered(t *testing.T, times int) (dir, snapshot string) {
	t.Helper()
	dir = t.TempDir()
	for range times {
		runStandalone(t, dir, "a")
		describe := func(command []byte) string { return string(command) }
		found, err := Recover(Config{DataDir: dir, Applier: new(testmachine.List), Describe: describe, Logger: hclog.NewNullLogger()})
		if err != nil {
			t.Fatal(err)
		}
		matches, _ := filepath.Glob(filepath.Join(dir, "snapshots", fmt.Sprintf("%d-%d-*", found.LastTerm, found.LastIndex)))
		snapshot = matches[0]
	}
	return dir, snapshot
}

func openStore(t *testing.T, dir string) error {
	t.Helper()
	d, err := disk.Open(dir, "n1", hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	_, err = d.OpenStore(disk.StoreConfig{})
	return err
}

// contentOf returns all files in a directory by their paths.
func contentOf(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := make(map[string]string)
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		all[path] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}
