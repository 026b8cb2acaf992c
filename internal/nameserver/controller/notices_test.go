package controller

import (
	"context"
	"testing"

	"namesrv/internal/nameserver/brokerclient"
	"namesrv/remoting/protocol"
)

// namedBroker answers every request with the name of its group. Without a name, it does not answer.
type namedBroker struct {
	name string
}

func (b namedBroker) InvokeSync(context.Context, string, *protocol.Command) (*protocol.Command, error) {
	if b.name == "" {
		return nil, context.DeadlineExceeded
	}
	return &protocol.Command{Body: []byte(`{"brokerName":"` + b.name + `"}`)}, nil
}

// TestNoticesSpareOtherGroups promises that a broker that has got the address of a member gets no notice, and that a paused
// member, which does not answer, gets one.
func TestNoticesSpareOtherGroups(t *testing.T) {
	for response, want := range map[string]bool{"g": false, "": false, "other": true} {
		n := newNotices(brokerclient.New(brokerclient.Config{Pooled: namedBroker{name: response}}))
		result := n.identify(t.Context(), brokerclient.Broker{Name: "g", Addr: "10.0.0.1:1"})
		if got := result.Outcome == brokerclient.OtherBroker; got != want {
			t.Errorf("a broker that answers %q belongs to another group: %t", response, got)
		}
	}
}
