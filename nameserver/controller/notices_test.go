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
		verified, want                     bool
	}{
		{"member", "10.0.0.1:1", "10.0.0.1", "g", true, true},
		{"member behind NAT", "10.0.0.1:1", "10.0.0.9", "g", true, true},
		{"broker of another controller", "10.0.0.1:01", "10.6.6.6", "g", false, false},
		{"paused member", "10.0.0.1:1", "10.0.0.1", "", false, true},
		{"another broker has got the address", "10.0.0.1:1", "10.0.0.1", "other", true, false},
		{"address of another broker", "10.0.0.1:01", "10.6.6.6", "other", true, false},
		{"address of a slow broker", "10.0.0.1:1", "10.6.6.6", "", true, false},
		{"slow broker without heartbeats", "10.0.0.1:1", "", "", true, false},
	} {
		heartbeats := &Heartbeats{byMember: map[member]*heartbeat{{"g", 1}: {origin: origin{host: tc.heartbeatsFrom}}}}
		n := newNotices(heartbeats, namedBroker{name: tc.answer})
		if got := n.reachesMember(t.Context(), tc.addr, member{"g", 1}, tc.verified); got != tc.want {
			t.Errorf("%s: gets a notice: %v, want %v", tc.what, got, tc.want)
		}
	}
}
