package nameserver

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/protobuf/proto"

	"namesrv/nameserver/peerpb"
	"namesrv/nameserver/store"
)

// TestCanceledProbeIsNotReported checks that a peer returns an error if its probe is canceled. A normal response would tell
// the other peer that the broker is unreachable.
func TestCanceledProbeIsNotReported(t *testing.T) {
	tables := store.NewTables()
	sessions := NewSessions(tables, runClock(t), clientOf(noBrokers{}))
	tasks := NewLeaderTasks(LeaderConfig{Interval: time.Hour, Logger: hclog.NewNullLogger()}, tables, sessions)
	keys := []string{master().key()}
	question := &peerpb.Question{Brokers: keys, Probe: keys}
	payload, err := proto.Marshal(&peerpb.Message{Kind: &peerpb.Message_Question{Question: question}})
	if err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	if _, err := tasks.HandlePeerMessage(ctx, "n2", payload); err != nil {
		t.Errorf("failed probe: got %v, want a response", err)
	}
	cancel()
	if _, err := tasks.HandlePeerMessage(ctx, "n2", payload); !errors.Is(err, context.Canceled) {
		t.Errorf("canceled probe: got %v, want %v", err, context.Canceled)
	}
}
