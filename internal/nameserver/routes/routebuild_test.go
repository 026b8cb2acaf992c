package routes

import (
	"math"
	"strconv"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/fsm"
	"namesrv/fsm/history"
	"namesrv/remoting/protocol"
)

func routeOf(state *fsm.State, topic string) *protocol.TopicRoute {
	return buildRoute(state, state.Topic(topic), freshGroups(state, state.Topic(topic), ""))
}

func freshGroups(state *fsm.State, t *fsm.Topic, view string) []*routeGroup {
	return new(routeGroups).of(state, tableRevisions{}, t, view)
}

// TestFilterServersAreSorted promises that a route lists filter servers in the order of their brokers' addresses, and
// not of the brokers' names.
func TestFilterServersAreSorted(t *testing.T) {
	f := fsm.New()
	for i, broker := range []string{"a", "b"} {
		addr := []string{"10.0.0.2:1", "10.0.0.1:1"}[i]
		r := &fsm.Registration{Broker: broker, Addr: addr, Cluster: "c", HasTable: true, HasFilters: true, Filters: []string{addr + "1"},
			Topics: []protocol.TopicConfig{{Name: "T", Perm: 6}, {Name: "U", Perm: 6}}}
		f.Apply(uint64(i+1), 0, decoded(t, fsm.RegisterBroker(r)))
	}
	want := []protocol.FilterServers{{Addr: "10.0.0.1:1", Servers: []string{"10.0.0.1:11"}}, {Addr: "10.0.0.2:1", Servers: []string{"10.0.0.2:11"}}}
	if diff := cmp.Diff(want, routeOf(f.State(), "T").Filters); diff != "" {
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

// TestOtherBrokersOfATopic promises that a route has the mappings of a topic that is static on only some brokers, and that
// no broker has billions of queues in it.
func TestOtherBrokersOfATopic(t *testing.T) {
	tables := fsm.New()
	register := func(index uint64, broker string, queues int32, mapped bool) *protocol.TopicRoute {
		r := &fsm.Registration{Cluster: "c", Broker: broker, Addr: broker + ":1", HasTable: true, Topics: []protocol.TopicConfig{
			{Name: "t", ReadQueueNums: queues, WriteQueueNums: queues, Perm: 6}, {Name: "u"}}}
		if mapped {
			r.Mappings = []protocol.QueueMapping{{BrokerName: broker, Topic: "t", TotalQueues: 1}}
		}
		tables.Apply(index, 0, decoded(t, fsm.RegisterBroker(r).WithCause(history.Cause{Host: broker})))
		return routeOf(tables.State(), "t")
	}
	if route := register(1, "static", math.MaxInt32, true); len(route.Mappings) != 1 || route.Queues[0].Read != maxQueues || route.Queues[0].Write != maxQueues {
		t.Errorf("%+v, want a mapping and %d queues", route, maxQueues)
	}
	if route := register(2, "static2", 8, true); len(route.Mappings) != 2 || len(route.Queues) != 2 {
		t.Errorf("%+v, want two mappings", route)
	}
	if route := register(3, "new", 8, false); len(route.Mappings) != 2 || len(route.Queues) != 3 {
		t.Errorf("%+v, want two mappings and three brokers", route)
	}
}
