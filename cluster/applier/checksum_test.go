package applier

import (
	"bytes"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/internal/testutil/testmachine"
)

func checksumNow(t *testing.T, m *Applier) *clusterpb.ChecksumReply {
	t.Helper()
	taken, takeNow, err := m.WantCheckpoint(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	takeNow()
	reply, err := (<-taken).Checksum()
	if err != nil {
		t.Fatal(err)
	}
	return reply
}

// TestChecksumCoversTheMembers promises that the checksum includes the state of this package, survives a snapshot, and
// is the same in all releases with the same checksumVersion.
func TestChecksumCoversTheMembers(t *testing.T) {
	filled := func(member string, change func(*State)) *Applier {
		m := New(new(testmachine.List), member, 0, func(error) {})
		m.app.Apply(1, time.Time{}, "init")
		m.StoreConfiguration(7, raft.Configuration{Servers: []raft.Server{{ID: "n1-1", Address: "a:1"}}})
		m.changeState(func(s *State) {
			s.Cluster, s.Peers = "uuid", map[string]*clusterpb.Peer{"n1-1": {Member: "n1-1", Node: "n1", Client: "a:2", Admin: "a:3", Version: "1"}}
			change(s)
		})
		return m
	}
	want := checksumNow(t, filled("n1-1", func(*State) {}))
	if got := fmt.Sprintf("%x", want.Sum); got != map[int]string{1: "e21b6604f7498e2ac000351428d330946382f6ea28a6c04c1010146341cd0849"}[checksumVersion] {
		t.Errorf("checksum %s: if this is intended, raise checksumVersion and add the checksum here", got)
	}
	restored := New(new(testmachine.List), "n2-1", 0, func(error) {})
	if err := restored.Restore(io.NopCloser(bytes.NewReader(imageOf(t, filled("n1-1", func(*State) {}))))); err != nil {
		t.Fatal(err)
	}
	if got := checksumNow(t, restored); !proto.Equal(got, want) {
		t.Errorf("another member has %v after a snapshot, want %v", got, want)
	}
	for what, change := range map[string]func(*State){
		"cluster": func(s *State) { s.Cluster = "other" },
		"level":   func(s *State) { s.Level++ },
		"address": func(s *State) { s.Peers["n1-1"].Client = "b:2" },
		"vote":    func(s *State) { s.Conf.Members[0].Suffrage = raft.Nonvoter },
	} {
		if proto.Equal(checksumNow(t, filled("n1-1", change)), want) {
			t.Errorf("the checksum does not cover the %s", what)
		}
	}
}
