package cluster

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"namesrv/cluster/disk"
	"namesrv/internal/testutil/platform"
)

// filesIn returns the contents of all files in a directory, by relative path.
func filesIn(t *testEnv, dir string) map[string]string {
	t.Helper()
	all := make(map[string]string)
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, name))
		all[name] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// mount puts a volume in the place of a directory. As with a real mount, open files stay with the hidden directory.
func mount(t *testEnv, volume, dir string) {
	t.Helper()
	platform.NeedUnix(t.T, "renaming a directory with open files")
	if err := errors.Join(os.Rename(dir, filepath.Join(t.TempDir(), "hidden")), os.Rename(volume, dir)); err != nil {
		t.Fatal(err)
	}
}

func wantFatal(t *testEnv, n *testNode, want error) {
	t.Helper()
	select {
	case err := <-n.fatal:
		if !errors.Is(err, want) {
			t.Errorf("%s has stopped with %v, want %v", n.cfg.NodeID, err, want)
		}
	case <-time.After(10 * time.Second):
		t.Errorf("%s keeps running", n.cfg.NodeID)
	}
	n.Close()
}

// startWithoutVolume starts a closed node with its old flags, and an empty data directory.
func startWithoutVolume(t *testEnv, closed *testNode) *testNode {
	t.Helper()
	return reopen(t, &testNode{cfg: Config{
		NodeID: closed.cfg.NodeID, Advertise: closed.cfg.Advertise, DataDir: t.TempDir(), Profile: closed.cfg.Profile,
		Single: closed.cfg.Single, Expect: closed.cfg.Expect, Join: closed.cfg.Join,
	}})
}

func TestVolumesAreMountedWhilePeersWaitToBootstrap(t *testing.T) {
	simulate(t, func(t *testEnv) {
		old := three(t)
		propose(t, old[0], "kept")
		powerOff(old)
		nodes := []*testNode{startWithoutVolume(t, old[0]), startWithoutVolume(t, old[1])}
		time.Sleep(time.Second / 10) // between two attempts to bootstrap
		var volumes []map[string]string
		for i, n := range nodes {
			volumes = append(volumes, filesIn(t, old[i].cfg.DataDir))
			mount(t, old[i].cfg.DataDir, n.cfg.DataDir)
		}
		last := startWithoutVolume(t, old[2])
		for i, n := range nodes {
			wantFatal(t, n, disk.ErrReplaced)
			if !maps.Equal(volumes[i], filesIn(t, n.cfg.DataDir)) {
				t.Fatalf("%s has changed its volume", n.cfg.NodeID)
			}
		}
		last.Close()
		nodes = []*testNode{reopen(t, nodes[0]), reopen(t, nodes[1]), reopen(t, old[2])}
		catchUp(t, nodes[0])
		if got := nodes[0].applier.All(); !slices.Contains(got, "kept") {
			t.Errorf("after a restart: %q", got)
		}
	})
}

// TestVolumeIsMountedWhileAPeerWaitsToJoin promises an exit, so that a supervisor restarts the peer with its data.
func TestVolumeIsMountedWhileAPeerWaitsToJoin(t *testing.T) {
	simulate(t, func(t *testEnv) {
		old := powerOff([]*testNode{single(t)})[0]
		n := newWaitingPeer(t, "n1", nil)
		mount(t, old.cfg.DataDir, n.cfg.DataDir)
		wantFatal(t, n, disk.ErrReplaced)
	})
}

func TestVolumeIsMountedOverARunningMember(t *testing.T) {
	simulate(t, func(t *testEnv) {
		old := single(t)
		propose(t, old, "kept")
		old.Close()
		n := startWithoutVolume(t, old)
		propose(t, n, "on the empty directory")
		volume := filesIn(t, old.cfg.DataDir)
		mount(t, old.cfg.DataDir, n.cfg.DataDir)
		if err := n.raft().Snapshot().Error(); err == nil {
			t.Error("a snapshot was written")
		}
		wantFatal(t, n, disk.ErrDamaged)
		if !maps.Equal(volume, filesIn(t, n.cfg.DataDir)) {
			t.Error("the volume was changed")
		}
	})
}
