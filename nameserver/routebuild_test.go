package nameserver

import (
	"math"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/fsm"
	"namesrv/fsm/history"
	"namesrv/remoting/protocol"
)

// TestFilterServersAreSorted promises that a route lists filter servers in the order of their brokers' addresses, and
// not of the brokers' names.
func TestFilterServersAreSorted(t *testing.T) {
	f := fsm.New()
	for i, broker := range []string{"a", "b"} {
		addr := []string{"10.0.0.2:1", "10.0.0.1:1"}[i]
		r := &fsm.Registration{Broker: broker, Addr: addr, Cluster: "c", HasTable: true, HasFilters: true, Filters: []string{addr + "1"},
			Topics: []protocol.TopicConfig{{Name: "T", Perm: 6}, {Name: "U", Perm: 6}}}
		f.Apply(uint64(i+1), 0, decoded(t, fsm.EncodeRegister(r)))
	}
	want := []protocol.FilterServers{{Addr: "10.0.0.1:1", Servers: []string{"10.0.0.1:11"}}, {Addr: "10.0.0.2:1", Servers: []string{"10.0.0.2:11"}}}
	if diff := cmp.Diff(want, buildRoute(f.State(), "T").Filters); diff != "" {
		t.Error(diff)
	}
}

// TestManyActingMasters promises that the time to build a route is not quadratic in the number of its brokers. The test
// normally takes milliseconds.
func TestManyActingMasters(t *testing.T) {
	var r protocol.TopicRoute
	for i := range 60_000 {
		name := strconv.Itoa(100_000 + i)
		r.Queues = append(r.Queues, protocol.QueueData{BrokerName: name, Perm: 4})
		r.Brokers = append(r.Brokers, protocol.BrokerData{Name: name, ActingMaster: true, Addrs: []protocol.BrokerAddr{{ID: 1}}})
	}
	began := time.Now()
	actMasters(&r)
	if took := time.Since(began); took > 5*time.Second {
		t.Errorf("took %v", took)
	}
}

// TestRouteFitsIntoAnAnswer covers texts in a route that belong to no registration: the cluster of a group, which a slave
// can leave behind, and static mappings. The host that has added them must be left out.
func TestRouteFitsIntoAnAnswer(t *testing.T) {
	long := strings.Repeat("\a", 1000)
	for _, kind := range []string{"cluster", "mapping", "mapping without queues", "mapping and 217"} {
		static := kind != "cluster"
		f := fsm.New()
		apply := func(command []byte, host string) {
			f.Apply(1, 0, decoded(t, fsm.WithCause(command, history.Cause{Host: host})))
		}
		for i := range 3000 {
			name, host := strconv.Itoa(i), "10.6.6.6"
			if i == 0 {
				host = "10.0.0.1"
			}
			r := &fsm.Registration{Broker: name, Addr: "a:1", Cluster: "c", HasTable: true, Topics: []protocol.TopicConfig{{Name: "T"}, {Name: "U"}}}
			if strings.HasPrefix(kind, "mapping ") && i > 0 {
				r.Topics[0].Name = "S"
			}
			if static {
				r.Mappings = []protocol.QueueMapping{{Topic: "T", BrokerName: name, Scope: long}}
			}
			apply(fsm.EncodeRegister(r), host)
			if kind == "mapping and 217" && i > 0 { // as many queues without a mapping as mappings without queues
				other := &fsm.Registration{Broker: name + "q", Addr: "q:1", Cluster: "c", HasTable: true, Topics: []protocol.TopicConfig{{Name: "S"}, {Name: "U"}}}
				apply(fsm.EncodeRegister(other), host)
				apply(fsm.EncodeRegisterTopic("T", []protocol.QueueData{{BrokerName: other.Broker, Read: 1}}), host)
			}
			if !static {
				apply(fsm.EncodeRegister(&fsm.Registration{Broker: name, ID: 1, Addr: "b:1", Cluster: long}), host)
				apply(fsm.EncodeRemove([]fsm.Removal{{Key: fsm.Key(long, name, "b:1"), Registered: 1}}), host)
			}
		}
		route := buildRoute(f.State(), "T")
		if size := len(route.AppendJSON(nil, protocol.Standard)); size > protocol.MaxFrame || route.Brokers[0].Name != "0" {
			t.Errorf("%s: the route has %d bytes, and begins with the broker %s", kind, size, route.Brokers[0].Name)
		}
	}
}

// TestManyQueuesDisplaceNoBroker promises that a few registrations with very many queues cannot push a broker out of a
// route, not even if one of them is in the name of another broker on its host.
func TestManyQueuesDisplaceNoBroker(t *testing.T) {
	f := fsm.New()
	register := func(broker, host string, queues int32) {
		r := &fsm.Registration{Broker: broker, Addr: broker + ":1", Cluster: "c", HasTable: true, Topics: []protocol.TopicConfig{{Name: "T", ReadQueueNums: queues}, {Name: "U"}}}
		f.Apply(1, 0, decoded(t, fsm.WithCause(fsm.EncodeRegister(r), history.Cause{Host: host})))
	}
	register("a", "10.0.0.1", 8)
	register("b", "10.0.0.1", 8)
	register("b", "10.6.6.6", maxQueues)
	for i := range 4 {
		register("stranger"+strconv.Itoa(i), "10.6.6."+strconv.Itoa(i), 65000)
	}
	route := buildRoute(f.State(), "T")
	if q := route.Queues[0]; q.BrokerName != "a" || q.Read != 8 {
		t.Errorf("the route begins with %+v", q)
	}
}

// TestLogicalQueuesAreLimited promises that static mappings cannot make a client create millions of queues.
func TestLogicalQueuesAreLimited(t *testing.T) {
	topic := new(fsm.Topic)
	for i := range 300 {
		topic.Mappings = append(topic.Mappings, &protocol.QueueMapping{Scope: strconv.Itoa(i), TotalQueues: math.MaxInt32})
	}
	total := 0
	for _, m := range mappingsOf(topic) {
		total += int(m.TotalQueues)
	}
	if total > maxQueues {
		t.Errorf("the route has %d logical queues", total)
	}
	topic.Mappings[0] = &protocol.QueueMapping{Scope: "real", TotalQueues: 1000, CurrIDs: make([]protocol.IDPair, 1000)}
	if got := mappingsOf(topic)[0].TotalQueues; got != 1000 {
		t.Errorf("%d of 1000 real queues remain", got)
	}
}

// TestStaticTopicStaysStatic promises that a topic keeps its mappings if a client adds queues with request code 217.
func TestStaticTopicStaysStatic(t *testing.T) {
	queues := fsm.QueueSettings{Read: 1, Write: 1, Perm: 6}
	added := &fsm.QueueEntry{Broker: "a", Settings: queues}
	topic := &fsm.Topic{
		Queues:   []*fsm.QueueEntry{added, {Broker: "b", Declared: queues, Settings: queues}},
		Mappings: []*protocol.QueueMapping{{BrokerName: "b"}},
	}
	if len(mappingsOf(topic)) != 1 {
		t.Error("queues that no broker has registered have removed the mappings")
	}
	added.Declared = queues
	if mappingsOf(topic) != nil {
		t.Error("the mappings hide a broker that has registered the topic")
	}
}
