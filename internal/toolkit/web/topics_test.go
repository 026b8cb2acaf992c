package web

import (
	"testing"

	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

func TestTopicTypes(t *testing.T) {
	f := newFixture(1)
	types := map[string]protocol.MessageType{"a": protocol.TypeFIFO, "b": protocol.TypeNormal, "c": protocol.TypeNone}
	for broker, kind := range types {
		topic := protocol.TopicConfig{Name: "ledger", WriteQueueNums: 8, Perm: 6, Traits: protocol.TopicTraits{Type: kind}}
		f.apply(fsm.RegisterBroker(&fsm.Registration{Cluster: "C", Broker: broker, Addr: "239.0.0.1:1", HasTable: true, Topics: []protocol.TopicConfig{topic, {Name: "other"}}}))
	}
	f.apply(fsm.PutKV(fsm.OrderNamespace, "ledger", "a:8"))
	server := f.serve(t, "")
	for _, path := range []string{"/topics?sort=type", "/topics/ledger", "/brokers/a"} {
		_, text := load(t, server, path)
		mustContain(t, text, "FIFO / NORMAL, ordered")
	}
}
