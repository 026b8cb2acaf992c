package nameserver

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"namesrv/fsm"
	"namesrv/internal/nameserver/store"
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
	if _, _, err := r.service.RestoreTopics(t.Context(), b.name, RestoreOptions{}); !errors.Is(err, ErrAbsent) {
		t.Errorf("without the broker: %v", err)
	}
	if n, err := r.service.ForgetLostTopics(t.Context(), "unknown"); n != 0 || !errors.Is(err, ErrAbsent) {
		t.Errorf("of an unknown broker: %d forgotten, %v", n, err)
	}
	r.dial().register(master("t3", "TBW102"))
	created, left, err := r.service.RestoreTopics(t.Context(), b.name, RestoreOptions{})
	if created != 2 || left != 0 || err != nil {
		t.Errorf("%d created, %d left, %v", created, left, err)
	}
	if diff := cmp.Diff([]string{b.addr + " t1 8 6", b.addr + " t2 8 6"}, broker.created); diff != "" {
		t.Errorf("created topics (-want +got):\n%s", diff)
	}
	broker.refused = "t2"
	created, left, err = r.service.RestoreTopics(t.Context(), b.name, RestoreOptions{})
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

// TestRestoreSkipsUnknownTypes promises that a topic that may have been FIFO does not silently return as NORMAL.
func TestRestoreSkipsUnknownTypes(t *testing.T) {
	const none, unknown = protocol.TypeNone, protocol.TypeUnknown
	for _, tc := range []struct {
		name              string
		ofMaster, given   protocol.MessageType
		restored, skipped string
	}{
		{"no type is given", protocol.TypeNormal, unknown, "known=DELAY", "masked"},
		{"the master's types are masked too", unknown, unknown, "known=DELAY", "masked"},
		{"a type is given", protocol.TypeNormal, protocol.TypeFIFO, "known=DELAY masked=FIFO", ""},
		{"the master has no types", none, unknown, "known=DELAY masked=none", ""},
	} {
		r := &fsm.Registration{Cluster: "C", Broker: "a", Addr: "239.0.0.1:1", HasTable: true,
			Topics: []protocol.TopicConfig{
				{Name: "kept", Perm: 6, Traits: protocol.TopicTraits{Type: tc.ofMaster}},
				{Name: "known", Perm: 6, Traits: protocol.TopicTraits{Type: protocol.TypeDelay}},
				{Name: "masked", Perm: 6},
			}}
		state := stateAfter(t, fsm.RegisterBroker(r),
			fsm.DropTopics(fsm.TopicDrop{Key: fsm.Key("C", "a", r.Addr), Topics: []string{"known", "masked"}}))
		plan, err := PlanRestore(state, "a", RestoreOptions{Type: tc.given})
		var restored []string
		for _, topic := range plan.Topics {
			restored = append(restored, topic.Name+"="+topic.Traits.Type.String())
		}
		if err != nil || strings.Join(restored, " ") != tc.restored || strings.Join(plan.UnknownType, " ") != tc.skipped {
			t.Errorf("%s: restores %q and skips %q, %v", tc.name, restored, plan.UnknownType, err)
		}
	}
}
