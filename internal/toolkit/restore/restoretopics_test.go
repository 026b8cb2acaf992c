package restore

import (
	"errors"
	"strings"
	"testing"

	"namesrv/fsm"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/toolkit/provision/fakebroker"
	"namesrv/remoting/protocol"
)

// TestRestoreTopics promises that RestoreTopics creates lost topics with their old settings. If the broker refuses to
// create a topic, the others are created, and the result contains the reason.
func TestRestoreTopics(t *testing.T) {
	t.Parallel()
	broker := fakebroker.New()
	r := newRig(t, fakebroker.Network{"a:1": broker})
	register := func(topics ...string) {
		registration := &fsm.Registration{Cluster: "C", Broker: "a", Addr: "a:1", HasTable: true}
		for _, name := range topics {
			registration.Topics = append(registration.Topics, protocol.TopicConfig{
				Name: name, ReadQueueNums: 8, WriteQueueNums: 8, Perm: 6,
				Traits: protocol.TopicTraits{Type: protocol.TypeNone},
			})
		}
		r.change(fsm.RegisterBroker(registration))
	}
	register("t1", "t2", "t3")
	r.stop("a")
	if _, err := r.RestoreTopics(t.Context(), "a", Options{}); !errors.Is(err, nameserver.ErrAbsent) {
		t.Errorf("without the broker: %v", err)
	}
	register("t3", "TBW102")
	broker.Refuses = "t1"
	done, err := r.RestoreTopics(t.Context(), "a", Options{})
	if t2 := broker.Topics["t2"]; done.Created != 1 || done.Left != 1 || err != nil || t2.Read != 8 || t2.Perm != 6 {
		t.Errorf("with a refusal: %+v, %v, %+v", done, err, t2)
	}
	_, err = r.RestoreTopics(t.Context(), "a", Options{})
	if !errors.Is(err, store.ErrRefused) || !strings.Contains(err.Error(), "not allowed") {
		t.Errorf("with nothing but a refusal: %v", err)
	}
	broker.Refuses = ""
	if done, err = r.RestoreTopics(t.Context(), "a", Options{}); done.Created != 1 || done.Left != 0 {
		t.Errorf("%+v, %v", done, err)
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
		plan, err := PlanRestore(state, "a", Options{Type: tc.given})
		var restored []string
		for _, topic := range plan.Topics {
			restored = append(restored, topic.Name+"="+topic.Traits.Type.String())
		}
		if err != nil || strings.Join(restored, " ") != tc.restored || strings.Join(plan.UnknownType, " ") != tc.skipped {
			t.Errorf("%s: restores %q and skips %q, %v", tc.name, restored, plan.UnknownType, err)
		}
	}
}
