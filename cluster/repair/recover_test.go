package repair

import (
	"errors"
	"strings"
	"testing"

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

// runAlone runs a cluster of one until it has applied the given commands, and returns all commands in its state.
func runAlone(t *testing.T, dir string, commands ...string) []string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	list := new(testmachine.List)
	n, err := cluster.Open(cluster.Config{
		NodeID: "n1", DataDir: dir, Listener: l, Advertise: l.Addr().String(), Single: true, Profile: cluster.LAN, Machine: list,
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
	cfg := Config{DataDir: t.TempDir(), Machine: new(testmachine.List), Describe: func(command []byte) string { return string(command) }, Logger: hclog.NewNullLogger()}
	runAlone(t, cfg.DataDir, "a", "b", "c")
	dir, store, err := disk.OpenExisting(cfg.DataDir, cfg.Logger)
	if err != nil {
		t.Fatal(err)
	}
	found, err := survey(&cfg, dir.Identity(), store)
	if err != nil {
		t.Fatal(err)
	}
	found.NewCluster = disk.NewUUID()
	cfg.Advertise, store.LogStore = found.Advertise, halfDeleted{store.LogStore}
	if err := rewrite(cfg, store, found); err == nil || !strings.Contains(err.Error(), "killed") {
		t.Fatalf("the interrupted recovery: %v", err)
	}
	if err := dir.Close(); err != nil {
		t.Fatal(err)
	}
	cfg.Advertise, cfg.Machine = "", new(testmachine.List)
	if _, err := Recover(cfg); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"init", "a", "b", "c", "d"}, runAlone(t, cfg.DataDir, "d")); diff != "" {
		t.Error(diff)
	}
}
