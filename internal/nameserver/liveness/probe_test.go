package liveness

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/remoting/protocol"
)

// droppedPackets is a network in which no broker responds.
type droppedPackets struct{}

func (droppedPackets) InvokeSync(ctx context.Context, _ string, _ *protocol.Command) (*protocol.Command, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// TestProbesFitTheDeadline has a peer that would wait for a broker longer than the leader allows. If that were
// inconclusive, a dead broker would stay, and a journal would never be settled.
func TestProbesFitTheDeadline(t *testing.T) {
	for name, tc := range map[string]struct {
		deadline, cancelAfter time.Duration
		isInconclusive        bool
	}{
		"short deadline": {1500 * time.Millisecond, time.Hour, false},
		"late query":     {50 * time.Millisecond, time.Hour, true},
		"canceled":       {time.Hour, time.Millisecond, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, key := sessionsWithBroker(t)
			s.client = brokerclient.New(brokerclient.Config{Pooled: droppedPackets{}, RoundTrip: time.Second})
			keys := []string{key}
			for _, q := range []*peerpb.LivenessQuery{
				{Brokers: keys, Probe: keys, Insist: true},
				{Brokers: keys, Probe: keys, Decides: true},
				{Brokers: keys, Verify: true},
			} {
				ctx, cancel := context.WithTimeout(t.Context(), tc.deadline)
				defer time.AfterFunc(tc.cancelAfter, cancel).Stop()
				if b := s.RespondToPeer(ctx, q).Brokers[0]; b.Inconclusive != tc.isInconclusive || hasResponded(b) {
					t.Errorf("%s, %v: got %v", name, q, b)
				}
			}
		})
	}
}
