package controller

import (
	"context"
	"testing"

	"namesrv/remoting/protocol"
)

// namedBroker answers every request with the name of its group. Without a name, it does not answer.
type namedBroker struct {
	Brokers
	name string
}

func (b namedBroker) InvokeSync(context.Context, string, *protocol.Command) (*protocol.Command, error) {
	if b.name == "" {
		return nil, context.DeadlineExceeded
	}
	return &protocol.Command{Body: []byte(`{"brokerName":"` + b.name + `"}`)}, nil
}

// TestNoticesReachOnlyMembers promises that no client can make the controller send a notice to a broker of another group.
func TestNoticesReachOnlyMembers(t *testing.T) {
	for _, tc := range []struct {
		what, addr, heartbeatsFrom, answer string
		want                               bool
	}{
		{"member", "10.0.0.1:1", "10.0.0.1", "g", true},
		{"member behind NAT", "10.0.0.1:1", "10.0.0.9", "g", true},
		{"paused member", "10.0.0.1:1", "10.0.0.1", "", true},
		{"another broker has got the address", "10.0.0.1:1", "10.0.0.1", "other", false},
		{"address of another broker", "10.0.0.1:01", "10.6.6.6", "other", false},
		{"address of a slow broker", "10.0.0.1:1", "10.6.6.6", "", false},
		{"slow broker without heartbeats", "10.0.0.1:1", "", "", false},
	} {
		heartbeats := &Heartbeats{byMember: map[member]*heartbeat{{"g", 1}: {origin: origin{host: tc.heartbeatsFrom}}}}
		n := newNotices(heartbeats, namedBroker{name: tc.answer})
		if got := n.reachesMember(t.Context(), tc.addr, member{"g", 1}); got != tc.want {
			t.Errorf("%s: gets a notice: %v, want %v", tc.what, got, tc.want)
		}
	}
}
