package disk

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"namesrv/internal/testutil/platform"
)

// openDir opens a data directory as the peer with node ID n1.
func openDir(t *testing.T, path string) *Dir {
	t.Helper()
	d, err := Open(path, "n1", hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func storeConfig(t *testing.T) StoreConfig {
	return StoreConfig{Wrote: func(string, time.Duration) {},
		Failed: func(err error) { t.Error(err) }, Suspend: func(f *WriteFailure) { t.Error(f) }, Resume: func() {}}
}

func openedStore(t *testing.T, d *Dir) *Store {
	t.Helper()
	s, err := d.OpenStore(storeConfig(t))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func closeDir(t *testing.T, d *Dir) {
	t.Helper()
	if err := d.Close(); err != nil {
		t.Error(err)
	}
}

func TestIdentityIsKept(t *testing.T) {
	path := t.TempDir()
	d := openDir(t, path)
	first := d.Identity()
	if first.NodeID != "n1" || first.MemberID == "n1" {
		t.Errorf("a new directory has the identity %+v", first)
	}
	if err := d.ChangeIdentity(func(id *Identity) { id.UUID = "cluster" }); err != nil {
		t.Fatal(err)
	}
	closeDir(t, d)
	d = openDir(t, path)
	defer closeDir(t, d)
	first.UUID = "cluster"
	if diff := cmp.Diff(first, d.Identity()); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(first, ReadIdentity(path)); diff != "" {
		t.Error(diff)
	}
}

// TestUnusableDirectoryIsRefused promises that a data directory cannot be opened if another process uses it, if it is
// damaged, or if it belongs to another peer.
func TestUnusableDirectoryIsRefused(t *testing.T) {
	path := t.TempDir()
	d := openDir(t, path)
	if _, err := Open(path, "n1", hclog.NewNullLogger()); !errors.Is(err, ErrInUse) {
		t.Errorf("in use: %v, want ErrInUse", err)
	}
	if err := d.ChangeIdentity(func(id *Identity) { id.UUID = "cluster" }); err != nil {
		t.Fatal(err)
	}
	closeDir(t, d)

	if _, err := Open(path, "n2", hclog.NewNullLogger()); !errors.Is(err, ErrOtherNode) {
		t.Errorf("another node: %v, want ErrOtherNode", err)
	}

	for name, text := range map[string]string{"cut": "{", "without IDs": "{}"} {
		if err := os.WriteFile(filepath.Join(path, identityFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Open(path, "n1", hclog.NewNullLogger()); !errors.Is(err, ErrDamaged) {
			t.Errorf("identity %s: %v, want ErrDamaged", name, err)
		}
	}

	if err := os.Remove(filepath.Join(path, identityFile)); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(path, logFile), []byte("log"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(path, "n1", hclog.NewNullLogger()); !errors.Is(err, ErrDamaged) {
		t.Errorf("a log without an identity: %v, want ErrDamaged", err)
	}
}

// firstEntries returns the first log entry of a new cluster: a Raft configuration with a single voter at the given
// address.
func firstEntries(address raft.ServerAddress) []*raft.Log {
	conf := raft.Configuration{Servers: []raft.Server{{ID: "n1-1", Address: address}}}
	return []*raft.Log{{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(conf)}}
}

// TestUnusedLogIsReplaced promises that a peer can form a cluster although it was killed during an earlier attempt. In
// the earlier attempt, it had written the first log entries, but not the UUID of the cluster.
func TestUnusedLogIsReplaced(t *testing.T) {
	dir := t.TempDir()
	for _, address := range []raft.ServerAddress{"ns1:9875", "ns2:9875"} {
		d := openDir(t, dir)
		s := openedStore(t, d)
		if err := s.Begin(firstEntries(address)); err != nil {
			t.Fatal(err)
		}
		found, err := s.Read(func(*raft.Log) {})
		if err != nil {
			t.Fatal(err)
		}
		want := Contents{LastTerm: 1, LastIndex: 1, Members: raft.Configuration{Servers: []raft.Server{{ID: "n1-1", Address: address}}}}
		if diff := cmp.Diff(want, found); diff != "" {
			t.Error(diff)
		}
		closeDir(t, d)
	}
}

func TestOpenExistingRefusesOthers(t *testing.T) {
	waiting := t.TempDir()
	closeDir(t, openDir(t, waiting))
	missing := filepath.Join(t.TempDir(), "missing")
	for name, path := range map[string]string{"missing": missing, "empty": t.TempDir(), "never in a cluster": waiting} {
		if _, _, err := OpenExisting(path, hclog.NewNullLogger()); err == nil || !strings.Contains(err.Error(), "no cluster member data") {
			t.Errorf("%s: %v, want ErrNotMember", name, err)
		}
	}
	if _, err := os.Stat(missing); err == nil {
		t.Error("it created the missing directory")
	}
}

// TestOnlyTheOwnerReadsTheFiles promises that other users cannot read the files of a member, even
// if the data directory existed before the first start.
func TestOnlyTheOwnerReadsTheFiles(t *testing.T) {
	platform.NeedUnix(t, "file modes")
	path := t.TempDir()
	if err := os.Chmod(path, 0o755); err != nil {
		t.Fatal(err)
	}
	d := openDir(t, path)
	defer closeDir(t, d)
	openedStore(t, d)
	for name, want := range map[string]os.FileMode{"": privateDir, snapshotsDir: privateDir, identityFile: privateFile, logFile: privateFile} {
		info, err := os.Stat(filepath.Join(path, name))
		if err != nil {
			t.Fatal(err)
		}
		if mode := info.Mode().Perm(); mode != want {
			t.Errorf("%s has mode %s, want %s", filepath.Join(path, name), octal(mode), octal(want))
		}
	}
}

// TestAppliedIndexOfAnotherCluster promises that the index from before a recovery says nothing about the new log.
func TestAppliedIndexOfAnotherCluster(t *testing.T) {
	d, err := Open(t.TempDir(), "n1", hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	want := Position{Index: 7, Term: 2}
	if err := d.SaveApplied(want); err != nil {
		t.Fatal(err)
	}
	if got, err := d.Applied(); got != want || err != nil {
		t.Errorf("%v, %v; want %v", got, err, want)
	}
	if err := d.ChangeIdentity(func(id *Identity) { id.UUID = "recovered" }); err != nil {
		t.Fatal(err)
	}
	if got, err := d.Applied(); got != (Position{}) || err == nil {
		t.Errorf("after a recovery: %v, %v", got, err)
	}
}
