package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/testutil/platform"
)

func memberFiles(cluster string) []string {
	return []string{logFile, appliedFile, filepath.Join(snapshotsDir, fmt.Sprint("1-1-", len(cluster)), "state.bin")}
}

// fillAsRemoved gives a directory the files of a removed member. Each contains the UUID of the cluster.
func fillAsRemoved(t *testing.T, dir, cluster string) {
	t.Helper()
	id := Identity{Format: Format, NodeID: "n1", MemberID: "n1-" + cluster, UUID: cluster, Removed: true}
	for _, name := range memberFiles(cluster) {
		createFile(t, filepath.Join(dir, name), cluster)
	}
	if err := id.save(dir); err != nil {
		t.Fatal(err)
	}
}

func createFile(t *testing.T, path, content string) {
	t.Helper()
	err := errors.Join(os.MkdirAll(filepath.Dir(path), privateDir), os.WriteFile(path, []byte(content), privateFile))
	if err != nil {
		t.Fatal(err)
	}
}

func checkHolds(t *testing.T, dir, cluster string) {
	t.Helper()
	snapshots, _ := os.ReadDir(filepath.Join(dir, snapshotsDir))
	if id := ReadIdentity(dir); id.UUID != cluster || len(snapshots) != 1 {
		t.Errorf("%s has the identity %+v and the snapshots %v, want those of %s", dir, id, snapshots, cluster)
	}
	for _, name := range memberFiles(cluster) {
		if got, err := os.ReadFile(filepath.Join(dir, name)); string(got) != cluster {
			t.Errorf("%s in %s: %q, %v, want %q", name, dir, got, err, cluster)
		}
	}
}

// interruptSetAside returns a directory with an earlier copy, whose peer has restarted after some writes of SetAside.
func interruptSetAside(t *testing.T, writes int) (dir string, isComplete bool) {
	dir = t.TempDir()
	fillAsRemoved(t, AsideDir(dir), "earlier")
	fillAsRemoved(t, dir, "latest")
	crash := errors.New("crash")
	err := SetAside(dir, "", func(write func() error) error {
		if writes--; writes < 0 {
			return crash
		}
		return write()
	}, hclog.NewNullLogger())
	if err != nil && !errors.Is(err, crash) {
		t.Fatal(err)
	}
	d, err := Open(dir, "n1", hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if !d.Identity().Removed {
		t.Error("the directory is no longer marked as removed")
	}
	return dir, writes >= 0
}

func TestInterruptedSetAside(t *testing.T) {
	for writes := 0; ; writes++ {
		dir, _ := interruptSetAside(t, writes)
		if err := SetAside(dir, "", nil, hclog.NewNullLogger()); err != nil {
			t.Fatal(err)
		}
		checkHolds(t, AsideDir(dir), "latest")
		if id := ReadIdentity(dir); !id.IsSetAside() || id.MemberID == "n1-latest" {
			t.Errorf("after %d writes: identity %+v, want a new member that is marked as removed", writes, id)
		}
		for _, name := range memberFiles("latest") {
			if !isMissing(filepath.Join(dir, name)) {
				t.Errorf("after %d writes: the new member has inherited %s", writes, name)
			}
		}

		dir, isComplete := interruptSetAside(t, writes)
		if err := TakeBack(dir, hclog.NewNullLogger()); err != nil {
			t.Fatal(err)
		}
		checkHolds(t, dir, "latest")
		if isComplete {
			return
		}
	}
}

func TestSetAsideKeepsARecoveredCopy(t *testing.T) {
	dir := t.TempDir()
	fillAsRemoved(t, dir, "latest")
	fillAsRemoved(t, AsideDir(dir), "recovered")
	if err := (Identity{UUID: "recovered"}).save(AsideDir(dir)); err != nil {
		t.Fatal(err)
	}
	if err := SetAside(dir, "", nil, hclog.NewNullLogger()); err == nil || !strings.Contains(err.Error(), "move it") {
		t.Errorf("SetAside: %v, want a refusal", err)
	}
	checkHolds(t, dir, "latest")
	checkHolds(t, AsideDir(dir), "recovered")
}

func TestRemovalsKeepAUsersFiles(t *testing.T) {
	for _, name := range []string{"backup", "2026-10-15", "2026-10-15/backup"} {
		dir, clusters := t.TempDir(), []string{"one", "three", "second"}
		for _, cluster := range clusters {
			fillAsRemoved(t, dir, cluster)
			createFile(t, filepath.Join(dir, snapshotsDir, name), cluster)
			if err := SetAside(dir, "", nil, hclog.NewNullLogger()); err != nil {
				t.Fatal(err)
			}
		}
		backups, _ := filepath.Glob(filepath.Join(AsideDir(dir), "*", name))
		snapshots, _ := filepath.Glob(filepath.Join(AsideDir(dir), "*", "1-1-*"))
		if len(backups) != len(clusters) || len(snapshots) != 1 {
			t.Errorf("%s: got the backups %v and the snapshots %v, want all backups and the last snapshot",
				name, backups, snapshots)
		}
	}
}

func TestRemovalsWithLinkedSnapshots(t *testing.T) {
	platform.NeedUnix(t, "symbolic links")
	dir, otherDisk, log := t.TempDir(), t.TempDir(), hclog.NewNullLogger()
	if err := os.Symlink(otherDisk, filepath.Join(dir, snapshotsDir)); err != nil {
		t.Fatal(err)
	}
	fillAsRemoved(t, dir, "earlier")
	if err := errors.Join(SetAside(dir, "", nil, log), TakeBack(dir, log), SetAside(dir, "", nil, log)); err != nil {
		t.Fatal(err)
	}
	checkHolds(t, AsideDir(dir), "earlier")

	backup := filepath.Join(otherDisk, "backup")
	fillAsRemoved(t, dir, "latest")
	if err := errors.Join(os.WriteFile(backup, nil, privateFile), SetAside(dir, "", nil, log)); err != nil {
		t.Fatal(err)
	}
	checkHolds(t, AsideDir(dir), "latest")
	if isMissing(backup) {
		t.Error("the backup on the other disk is gone")
	}
}
