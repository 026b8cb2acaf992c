package restore

import (
	"errors"
	"fmt"
	"testing"

	"namesrv/fsm"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/toolkit/provision/fakebroker"
	"namesrv/remoting/protocol"
)

func registrationWith(broker string, queues int32, kind protocol.MessageType) fsm.Proposal {
	return fsm.RegisterBroker(&fsm.Registration{Cluster: "C", Broker: broker, Addr: broker + ":1", HasTable: true,
		Topics: []protocol.TopicConfig{
			{Name: "T", ReadQueueNums: queues, WriteQueueNums: queues, Perm: 6,
				Traits: protocol.TopicTraits{Type: kind}},
			{Name: "kept", Perm: 6},
		}})
}

func TestUndeleteCanBeRepeated(t *testing.T) {
	t.Parallel()
	brokers := fakebroker.Network{"a:1": fakebroker.New(), "b:1": fakebroker.New(), "c:1": fakebroker.New()}
	brokers["b:1"].Denies = []protocol.Code{21, 351} // it does not say whether it has a topic
	r := newRig(t, brokers)
	undelete := func(kind protocol.MessageType, want string) {
		t.Helper()
		done, err := r.UndeleteTopic(t.Context(), "T", Options{Type: kind})
		got := ""
		for _, step := range done.Steps {
			got += fmt.Sprintf("%s;", step.State)
		}
		if got += done.OrderConf; err != nil || got != want {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
	}
	if _, err := r.UndeleteTopic(t.Context(), "T", Options{}); !errors.Is(err, nameserver.ErrAbsent) {
		t.Errorf("without a deletion: %v", err)
	}
	const unknown = protocol.TypeUnknown
	r.change(registrationWith("a", 8, unknown), registrationWith("b", 8, unknown), registrationWith("c", 8, unknown),
		fsm.PutKV(fsm.OrderNamespace, "T", "a:8"), fsm.DeleteTopic("T", ""), fsm.DeleteKV(fsm.OrderNamespace, "T"))
	r.stop("c")

	undelete(unknown, "unknown type;unknown type;not registered;")
	undelete(protocol.TypeFIFO, "created;failed;not registered;a:8")
	brokers["b:1"].Denies = nil
	undelete(protocol.TypeFIFO, "exists;created;not registered;")
	if conf, _ := r.tables.State().KV(fsm.OrderNamespace, "T"); conf != "a:8" {
		t.Errorf("the order configuration is %q", conf)
	}

	r.change(registrationWith("c", 4, protocol.TypeNormal))
	if _, err := r.UndeleteTopic(t.Context(), "T", Options{}); !errors.Is(err, store.ErrRefused) {
		t.Errorf("after an auto-creation: %v", err)
	}
	for addr, want := range map[string]int{"a:1": 2, "b:1": 2, "c:1": 0} { // without and with queues
		if got := brokers[addr].Requests[protocol.UpdateAndCreateTopic]; got != want {
			t.Errorf("%s got the topic %d times, want %d", addr, got, want)
		}
	}
}
