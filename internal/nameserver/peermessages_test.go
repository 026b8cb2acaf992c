package nameserver

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/protobuf/proto"

	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/store"
)

// TestCanceledProbeIsNotReported checks that no peer can take a canceled probe for a failed one.
func TestCanceledProbeIsNotReported(t *testing.T) {
	tables := store.NewTables()
	sessions := NewSessions(tables, runClock(t), clientOf(noBrokers{}))
	tasks := NewLeaderTasks(LeaderConfig{Interval: time.Hour, Logger: hclog.NewNullLogger()}, tables, sessions)
	keys := []string{master().key()}
	query := &peerpb.LivenessQuery{Brokers: keys, Probe: keys}
	payload, err := proto.Marshal(&peerpb.Message{Kind: &peerpb.Message_LivenessQuery{LivenessQuery: query}})
	if err != nil {
		t.Fatal(err)
	}

	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	for isCanceled, ctx := range map[bool]context.Context{false: t.Context(), true: canceled} {
		var response peerpb.LivenessResponse
		raw, err := tasks.HandlePeerMessage(ctx, "n2", payload)
		if err := errors.Join(err, proto.Unmarshal(raw, &response)); err != nil {
			t.Fatal(err)
		}
		if b := response.Brokers[0]; b.Inconclusive != isCanceled || b.Responds != isCanceled {
			t.Errorf("canceled %t: got %v", isCanceled, b)
		}
	}
}
