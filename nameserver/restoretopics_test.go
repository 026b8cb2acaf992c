package nameserver

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"namesrv/nameserver/store"
	"namesrv/remoting/protocol"
)

// topicCreator simulates a broker that refuses to create one topic.
type topicCreator struct {
	created []string
	refused string
}

func (c *topicCreator) InvokeSync(_ context.Context, addr string, cmd *protocol.Command) (*protocol.Command, error) {
	f := cmd.ExtFields
	if f["topic"] == c.refused {
		return protocol.NewResponse(protocol.SystemError, "no permission"), nil
	}
	c.created = append(c.created, strings.Join([]string{addr, f["topic"], f["readQueueNums"], f["perm"]}, " "))
	return protocol.NewResponse(protocol.Success, ""), nil
}

// TestRestoreTopics promises that RestoreTopics creates lost topics with their old settings. If the broker refuses to
// create a topic, the error must contain the reason.
func TestRestoreTopics(t *testing.T) {
	t.Parallel()
	broker := &topicCreator{}
	r := newRig(t, func(cfg *Config) { cfg.Brokers = clientOf(broker) })
	b := master("t1", "t2", "t3")
	r.dial().register(b)
	r.dial().want(protocol.Success, protocol.UnregisterBroker, b.unregister())
	if _, _, err := r.service.RestoreTopics(t.Context(), b.name, 0); !errors.Is(err, ErrAbsent) {
		t.Errorf("without the broker: %v", err)
	}
	if n, err := r.service.ForgetLostTopics(t.Context(), "unknown"); n != 0 || !errors.Is(err, ErrAbsent) {
		t.Errorf("of an unknown broker: %d forgotten, %v", n, err)
	}
	r.dial().register(master("t3", "TBW102"))
	created, left, err := r.service.RestoreTopics(t.Context(), b.name, 0)
	if created != 2 || left != 0 || err != nil {
		t.Errorf("%d created, %d left, %v", created, left, err)
	}
	if diff := cmp.Diff([]string{b.addr + " t1 8 6", b.addr + " t2 8 6"}, broker.created); diff != "" {
		t.Errorf("created topics (-want +got):\n%s", diff)
	}
	broker.refused = "t2"
	created, left, err = r.service.RestoreTopics(t.Context(), b.name, 0)
	if created != 1 || left != 1 || !errors.Is(err, store.ErrRefused) || !strings.Contains(err.Error(), "no permission") {
		t.Errorf("with a refusal: %d created, %d left, %v", created, left, err)
	}
	if n, err := r.service.ForgetLostTopics(t.Context(), b.name); n != 2 || err != nil || len(r.tables.State().Lost(b.name)) > 0 {
		t.Errorf("%d forgotten, %v", n, err)
	}
	r.dial().want(protocol.Success, protocol.UnregisterBroker, b.unregister())
	if n, err := r.service.ForgetLostTopics(t.Context(), b.name); n != 1 || err != nil {
		t.Errorf("without the broker: %d forgotten, %v", n, err)
	}
}
