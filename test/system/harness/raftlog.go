package harness

import (
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// OpenLog opens the Raft log of a stopped server. The caller must close it before the server starts again.
func OpenLog(t *testing.T, n *Node) *raftboltdb.BoltStore {
	t.Helper()
	log, err := raftboltdb.NewBoltStore(filepath.Join(n.DataDir(), "raft.db"))
	if err != nil {
		t.Fatal(err)
	}
	return log
}

// LastEntry returns the newest entry of a Raft log.
func LastEntry(t *testing.T, log *raftboltdb.BoltStore) raft.Log {
	t.Helper()
	var entry raft.Log
	last, err := log.LastIndex()
	if err == nil {
		err = log.GetLog(last, &entry)
	}
	if err != nil {
		t.Fatal(err)
	}
	return entry
}

// AppendEntry adds an entry with the given data to the Raft log of a stopped server, in the term of the last entry.
func AppendEntry(t *testing.T, n *Node, data []byte) (index uint64) {
	t.Helper()
	log := OpenLog(t, n)
	defer log.Close()
	last := LastEntry(t, log)
	if err := log.StoreLog(&raft.Log{Index: last.Index + 1, Term: last.Term, Type: raft.LogCommand, Data: data}); err != nil {
		t.Fatal(err)
	}
	return last.Index + 1
}
