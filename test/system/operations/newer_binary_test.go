//go:build system || long

package operations

import (
	"fmt"
	"testing"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/encoding/protowire"

	"namesrv/fsm"
	"namesrv/test/system/harness"
)

// newerEntry returns a Raft log entry as a newer binary might write it. The entry contains a command of the unknown
// kind 99. The command is a protobuf message (package fsm/fsmpb) inside another one (package cluster/clusterpb).
func newerEntry() []byte {
	command := varint(nil, 1, fsm.Level+1) // format version of the command
	// The kind of a command is the number of the protobuf field that contains it. Here, this is the unknown kind 99.
	command = protowire.AppendBytes(protowire.AppendTag(command, 99, protowire.BytesType), []byte("unknown"))
	envelope := varint(varint(nil, 1, 1), 2, 1) // version of the log entry, and the number for commands of package fsm
	return protowire.AppendBytes(protowire.AppendTag(envelope, 3, protowire.BytesType), command)
}

func varint(to []byte, field protowire.Number, value uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(to, field, protowire.VarintType), value)
}

// TestCommandOfANewerBinary promises that a server exits if its Raft log contains a command of a kind that the server
// does not know. The log entry stays in the log, so that a newer binary can use it.
func TestCommandOfANewerBinary(t *testing.T) {
	n := harness.StartNode(t, "newer")
	harness.Put(t, n.Client, "before", "kept")
	n.Stop()

	index := harness.AppendEntry(t, n, newerEntry())
	harness.FailsToStart(t, n, "log entry", "kind 99", fmt.Sprint("version ", fsm.Level+1), "install a newer namesrv")
	harness.FailsToStart(t, n, "log entry") // the second start must also fail, because the log entry is still there
	log := harness.OpenLog(t, n)
	entry := new(raft.Log)
	if err := log.GetLog(index, entry); err != nil || string(entry.Data) != string(newerEntry()) {
		t.Errorf("log entry %d changed to %q (%v)", index, entry.Data, err)
	}
	// Delete the log entry with the unknown command. The server must then start again, and still have the data that was
	// written before this entry.
	last := harness.LastEntry(t, log)
	if err := log.DeleteRange(index, last.Index); err != nil {
		t.Fatal(err)
	}
	if err := log.Close(); err != nil {
		t.Fatal(err)
	}
	harness.Start(t, n)
	harness.CheckKept(t, n, "before")
}
