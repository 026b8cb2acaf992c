package applier

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/internal/testutil/testmachine"
)

// TestEntriesOfANewerBinary promises that a member stops at a log entry whose kind or version it does not know.
func TestEntriesOfANewerBinary(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name  string
		entry *clusterpb.Envelope
		says  string // part of the expected error
	}{
		{"kind", &clusterpb.Envelope{Version: 1, Kind: 99}, "kind 99"},
		{"version", &clusterpb.Envelope{Version: 9, Kind: 1}, "version 9"},
		{"level", &clusterpb.Envelope{Version: 1, Kind: clusterpb.Envelope_KIND_LEVEL, Payload: []byte{8, 7}}, "level is 7"},
		{"command", &clusterpb.Envelope{Version: 1, Kind: clusterpb.Envelope_KIND_APP, Payload: []byte("unknown")}, "unknown command"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var failed error
			app := new(testmachine.List)
			m := New(app, "n1-1", 0, func(err error) { failed = err })
			apply := func(index uint64, e *clusterpb.Envelope) {
				m.Apply(&raft.Log{Index: index, Term: 1, Data: mustMarshal(t, e)})
			}
			apply(1, &clusterpb.Envelope{Version: 1, Kind: clusterpb.Envelope_KIND_APP, Payload: []byte("before")})
			apply(2, tt.entry)
			apply(3, &clusterpb.Envelope{Version: 1, Kind: clusterpb.Envelope_KIND_APP, Payload: []byte("after")})
			if failed == nil || !strings.Contains(failed.Error(), "log entry 2: ") || !strings.Contains(failed.Error(), tt.says) {
				t.Errorf("ended with %v, want something about entry 2 and %q", failed, tt.says)
			}
			if diff := cmp.Diff([]string{"before"}, app.All()); diff != "" || m.Applied.Get() != 1 {
				t.Errorf("applied up to %d: %s", m.Applied.Get(), diff)
			}
		})
	}
}

func mustMarshal(t *testing.T, m proto.Message) []byte {
	t.Helper()
	raw, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}
