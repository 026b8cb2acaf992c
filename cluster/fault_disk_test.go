package cluster

import (
	"context"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"
	"unsafe"

	"go.etcd.io/bbolt"
)

// blockWrites makes all writes to the log of a node wait until the returned function is called. To do this, it begins a
// write transaction in the node's database, and bbolt allows only one at a time. It finds the database by reflection.
func blockWrites(t *testing.T, n *testNode) (goOn func()) {
	t.Helper()
	field := reflect.ValueOf(n.dir).Elem().FieldByName("store").Elem().FieldByName("bolt").Elem().FieldByName("conn")
	db := *(**bbolt.DB)(unsafe.Pointer(field.UnsafeAddr()))
	tx, err := db.Begin(true)
	if err != nil {
		t.Fatal(err)
	}
	return sync.OnceFunc(func() { _ = tx.Rollback() })
}

// TestLeaderWaitsForItsOwnDisk promises that no leader acknowledges a command before its own write has ended, although a
// leader with followers writes in the background.
func TestLeaderWaitsForItsOwnDisk(t *testing.T) {
	t.Parallel()
	check := func(what string, leader *testNode) {
		propose(t, leader, "before")
		defer blockWrites(t, leader)()
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()
		if _, err := leader.Propose(ctx, []byte("blocked")); err == nil {
			t.Errorf("%s: acknowledged without a disk", what)
		}
	}
	check("single server", single(t))
	nodes := three(t)
	leader, rest := leaderOf(t, nodes...)
	check("three voters", leader)
	for _, follower := range rest {
		removeUnchecked(t, follower, leader)
	}
	check("last of three voters", leader)
}

// TestLeaderWhoseDiskHangs promises that a leader is replaced if its disk hangs. Without a time limit for writes, it
// would remain the leader, because it can still send heartbeats, and nobody could change anything.
func TestLeaderWhoseDiskHangs(t *testing.T) {
	t.Parallel() // the test takes more than ten seconds
	nodes, rs := relayedThree(t, nil)
	leader, rest := leaderOf(t, nodes...)
	propose(t, leader, "before")
	goOn := blockWrites(t, leader)
	defer goOn()
	began := time.Now()
	if _, err := leader.Propose(soon(t), []byte("hangs")); err == nil {
		t.Error("acknowledged without a disk")
	}
	select {
	case err := <-leader.fatal:
		t.Logf("given up after %v: %v", time.Since(began).Round(time.Millisecond), err)
		if !strings.Contains(err.Error(), "disk") {
			t.Errorf("reason: %v", err)
		}
	case <-time.After(20 * time.Second):
		t.Error("the leader goes on without a disk")
	}
	rs.set(func(p packet) fate { // cut all connections of the leader, because outside this test its process would end now
		switch {
		case p.from != leader.cfg.NodeID && p.to != leader.cfg.NodeID:
			return pass
		case p.raft:
			return hold
		}
		return drop
	})
	eventually(t, "another leader takes a command", func() bool {
		_, err := rest[0].Propose(soon(t), []byte("after"))
		return err == nil
	})
	t.Logf("commands succeed %v after the disk hung", time.Since(began).Round(time.Millisecond))
}
