//go:build system || long

package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"namesrv/cluster/clusterpb"
	"namesrv/fsm/fsmpb"
	"namesrv/test/system/harness"
)

// TestRecordedLogsHaveEveryKind promises that a peer replays every kind of log entry that a release knows when it opens the
// recorded directories. If it fails for a new release, add the missing kind to the scenario before you record.
func TestRecordedLogsHaveEveryKind(t *testing.T) {
	t.Parallel()
	for _, commit := range releases(t) {
		t.Run(commit, func(t *testing.T) {
			harness.Parallel(t)
			replayed := map[string]bool{}
			for _, r := range recordings {
				n := unpack(t, commit, r).Nodes[0]
				snapshot := snapshotIndex(t, n)
				if (snapshot > 0) != r.snapshot {
					t.Errorf("%s has a snapshot up to the log index %d", r.name, snapshot)
				}
				kinds := kindsAfter(t, n, snapshot)
				if !kinds["register"] || !kinds["replica_change"] {
					t.Errorf("the log of %s lacks the scenario after the index %d", r.name, snapshot)
				}
				maps.Copy(replayed, kinds)
			}
			for _, kind := range knownKinds(t, commit) {
				if !replayed[kind] {
					t.Errorf("no log has an entry of the kind %s", kind)
				}
			}
		})
	}
}

// knownKinds returns the names of those kinds of log entries that the protobuf files of a release already contain.
func knownKinds(t *testing.T, commit string) (kinds []string) {
	t.Helper()
	source := must(exec.Command("git", "grep", "-h", "=", commit, "--", ":/*.proto").Output())(t)
	add := func(name protoreflect.Name, number int) {
		if regexp.MustCompile(fmt.Sprintf(`\s%s = %d\b`, name, number)).Match(source) {
			kinds = append(kinds, string(name))
		}
	}
	for _, m := range []proto.Message{new(fsmpb.Command), new(fsmpb.MasterChange)} {
		fields := m.ProtoReflect().Descriptor().Oneofs().Get(0).Fields()
		for i := range fields.Len() {
			add(fields.Get(i).Name(), int(fields.Get(i).Number()))
		}
	}
	for number, name := range clusterpb.Envelope_Kind_name {
		if number != 0 {
			add(protoreflect.Name(name), int(number))
		}
	}
	if exec.Command("git", "grep", "-q", "Level = 1$", commit, "--", ":/fsm/level.go").Run() == nil {
		kinds = slices.DeleteFunc(kinds, func(kind string) bool { return kind == "KIND_LEVEL" }) // such a release never raises the level
	}
	if len(kinds) == 0 {
		t.Fatal("found no kinds in the protobuf files")
	}
	return kinds
}

// kindsAfter returns the kinds of the entries in the log of a stopped peer, after the given index.
func kindsAfter(t *testing.T, n *harness.Node, index uint64) map[string]bool {
	t.Helper()
	log := harness.OpenLog(t, n)
	defer log.Close()
	kinds := map[string]bool{}
	unmarshal := func(data []byte, m proto.Message) {
		if err := proto.Unmarshal(data, m); err != nil {
			t.Fatal(err)
		}
	}
	for i := harness.LastEntry(t, log).Index; i > index; i-- {
		var entry raft.Log
		if err := log.GetLog(i, &entry); err != nil {
			t.Fatal(err)
		}
		if entry.Type != raft.LogCommand {
			continue
		}
		envelope, first, command := new(clusterpb.Envelope), new(clusterpb.Init), new(fsmpb.Command)
		unmarshal(entry.Data, envelope)
		kinds[envelope.Kind.String()] = true
		switch envelope.Kind {
		case clusterpb.Envelope_KIND_APP:
			unmarshal(envelope.Payload, command)
		case clusterpb.Envelope_KIND_INIT:
			unmarshal(envelope.Payload, first)
			unmarshal(first.Payload, command)
		}
		for _, m := range []protoreflect.Message{command.ProtoReflect(), command.GetReplicaChange().ProtoReflect()} {
			if field := m.WhichOneof(m.Descriptor().Oneofs().Get(0)); field != nil {
				kinds[string(field.Name())] = true
			}
		}
	}
	return kinds
}

// snapshotIndex returns the log index of the newest snapshot of a stopped peer, or 0.
func snapshotIndex(t *testing.T, n *harness.Node) (index uint64) {
	t.Helper()
	for _, path := range must(filepath.Glob(filepath.Join(n.DataDir(), "snapshots", "*[0-9]", "meta.json")))(t) {
		var meta struct{ Index uint64 }
		if err := json.Unmarshal(must(os.ReadFile(path))(t), &meta); err != nil {
			t.Fatal(err)
		}
		index = max(index, meta.Index)
	}
	return index
}
