package routes

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"weak"

	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// TestRouteCacheFollowsTheTables promises that a cached route is used exactly as long as building it again would give
// the same result.
func TestRouteCacheFollowsTheTables(t *testing.T) {
	registration := func(broker, addr string, perm int32, topics ...string) *fsm.Registration {
		r := &fsm.Registration{Broker: broker, Addr: addr, Cluster: "c", HasTable: true, DataVersion: protocol.DataVersion{Counter: int64(perm)}}
		for _, name := range topics {
			r.Topics = append(r.Topics, protocol.TopicConfig{Name: name, ReadQueueNums: 4, WriteQueueNums: 4, Perm: perm})
		}
		return r
	}
	filters := registration("b0", "10.0.0.1:1", 6, "T", "U")
	filters.Filters, filters.HasFilters = []string{"10.0.0.1:9"}, true
	tests := []struct {
		name   string
		change fsm.Proposal
		kept   bool
	}{
		{"another topic of another broker", fsm.RegisterBroker(registration("b1", "10.0.0.2:1", 6, "V", "W")), true},
		{"another topic of the same broker", fsm.RegisterBroker(registration("b0", "10.0.0.1:1", 6, "T", "U", "V")), true},
		{"a key of another namespace", fsm.PutKV("N", "T", "v"), true},
		{"the order of another topic", fsm.PutKV(fsm.OrderNamespace, "U", "b0:4"), true},
		{"the topic's order", fsm.PutKV(fsm.OrderNamespace, "T", "b0:4"), false},
		{"the topic at another broker", fsm.RegisterBroker(registration("b1", "10.0.0.2:1", 6, "T", "W")), false},
		{"the topic's permission", fsm.RegisterBroker(registration("b0", "10.0.0.1:1", 4, "T", "U")), false},
		{"the broker's address", fsm.RegisterBroker(registration("b0", "10.0.0.3:1", 7, "T", "U")), false},
		{"a drained broker", fsm.PutKV(fsm.DrainNamespace, "b0", ""), false},
		{"filter servers", fsm.RegisterBroker(filters), false},
		{"a setting", fsm.ChangeSettings(map[string]string{"orderMessageEnable": "false"}), false},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			f := fsm.New()
			f.Apply(1, 0, decoded(t, fsm.ChangeSettings(map[string]string{"orderMessageEnable": "true"})))
			f.Apply(2, 0, decoded(t, fsm.RegisterBroker(registration("b0", "10.0.0.1:1", 6, "T", "U"))))
			c := newRouteCache(1 << 20)
			before := standardRoute(c, f, "T")
			f.Apply(3, 0, decoded(t, tt.change))
			after := standardRoute(c, f, "T")
			if (after == before) != tt.kept {
				t.Errorf("kept: %v, want %v\nbefore %s\nafter  %s", after == before, tt.kept, before.Body, after.Body)
			}
			if fresh := standardRoute(newRouteCache(1<<20), f, "T"); string(fresh.Body) != string(after.Body) {
				t.Errorf("answered %s, want %s", after.Body, fresh.Body)
			}
			if again := standardRoute(c, f, "T"); again != after {
				t.Error("built twice for the same tables")
			}
		})
	}
}

// TestRouteCacheAsksTheTablesOnce promises that, after a change of the tables, only the first query checks whether a
// cached route is still valid.
func TestRouteCacheAsksTheTablesOnce(t *testing.T) {
	f := fsm.New()
	r := &fsm.Registration{Broker: "b0", Addr: "10.0.0.1:1", Cluster: "c", HasTable: true,
		Topics: []protocol.TopicConfig{{Name: "T", Perm: 6}, {Name: "U", Perm: 6}}}
	f.Apply(1, 0, decoded(t, fsm.RegisterBroker(r)))
	c := newRouteCache(1 << 20)
	standardRoute(c, f, "T")
	f.Apply(2, 0, decoded(t, fsm.PutKV("N", "K", "v")))
	standardRoute(c, f, "T")
	for i := range c.shards {
		shard := &c.shards[i]
		for _, e := range shard.byHash {
			if e.validFor.Load() != c.revisionsOf(f.State()) {
				t.Error("the tables of the second question were not remembered")
			}
		}
	}
}

func decoded(t testing.TB, command fsm.Proposal) fsm.Command {
	t.Helper()
	c, err := fsm.Decode(command.Encode(fsm.Level))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestRouteCacheFreesOldTables(t *testing.T) {
	f, c := fsm.New(), newRouteCache(1<<20)
	r := &fsm.Registration{Broker: "b", Addr: "a:1", Cluster: "c", HasTable: true, Topics: []protocol.TopicConfig{{Name: "T"}, {Name: "U"}}}
	f.Apply(1, 0, decoded(t, fsm.RegisterBroker(r)))
	standardRoute(c, f, "T")
	topic, group := weak.Make(f.State().Topic("T")), weak.Make(f.State().BrokerGroup("b"))
	f.Apply(2, 0, decoded(t, fsm.RemoveBrokers([]fsm.Removal{{Key: fsm.Key("c", "b", "a:1"), LogIndex: 1}})))
	runtime.GC()
	if topic.Value() != nil || group.Value() != nil {
		t.Error("the topic or the group of a removed broker is still in memory")
	}
	runtime.KeepAlive(c)
}

// TestRouteCacheDropsRoutesThatAreGone promises that brokers with ever new names neither fill the cache nor displace the
// route of a broker that stays.
func TestRouteCacheDropsRoutesThatAreGone(t *testing.T) {
	f, c := fsm.New(), newRouteCache(routeCacheBytes)
	register := func(index uint64, name string) *protocol.Command {
		r := &fsm.Registration{Broker: name, Addr: name + ":1", Cluster: "c", HasTable: true, Topics: []protocol.TopicConfig{{Name: "of-" + name}, {Name: "shared"}}}
		f.Apply(index, 0, decoded(t, fsm.RegisterBroker(r)))
		return standardRoute(c, f, "of-"+name)
	}
	staying := register(1, "staying")
	for index := uint64(2); index <= 4000; index += 2 {
		name := fmt.Sprint("b", index)
		register(index, name)
		f.Apply(index+1, 0, decoded(t, fsm.RemoveBrokers([]fsm.Removal{{Key: fsm.Key("c", name, name+":1"), LogIndex: index}})))
		if index%200 == 0 {
			runtime.GC()
		}
	}
	cached := 0
	for i := range c.shards {
		cached += len(c.shards[i].byHash)
	}
	if cached > 500 {
		t.Errorf("the cache holds %d routes of 2000 brokers that are gone", cached)
	}
	if staying == nil || standardRoute(c, f, "of-staying") != staying {
		t.Error("the route of the broker that stays is missing, or was built again")
	}
}

func standardRoute(c *routeCache, f *fsm.FSM, topic string) *protocol.Command {
	response, _ := c.get(f.State(), topic, routeFormat{dialect: protocol.Standard}, true)
	return response
}

// TestEqualTopicsShareARoute promises that topics with the same queues have one response for each format, unless something
// else distinguishes their routes.
func TestEqualTopicsShareARoute(t *testing.T) {
	f, c := fsm.New(), newRouteCache(1<<20)
	sync := protocol.SyncTopicPrefix + "b"
	r := &fsm.Registration{Broker: "b", Addr: "a:1", Cluster: "c", Zone: "z", HasTable: true,
		Topics:   []protocol.TopicConfig{{Name: "T"}, {Name: "U"}, {Name: "ordered"}, {Name: "static"}, {Name: sync}},
		Mappings: []protocol.QueueMapping{{Topic: "static", BrokerName: "b"}}}
	f.Apply(1, 0, decoded(t, fsm.RegisterBroker(r)))
	f.Apply(2, 0, decoded(t, fsm.ChangeSettings(map[string]string{"orderMessageEnable": "true"})))
	f.Apply(3, 0, decoded(t, fsm.PutKV(fsm.OrderNamespace, "ordered", "")))
	for _, format := range []routeFormat{{dialect: protocol.Standard}, {dialect: protocol.Legacy}, {dialect: protocol.Legacy, zone: "z"}, {dialect: protocol.Legacy, zone: "other"}} {
		first, _ := c.get(f.State(), "T", format, false)
		for topic, shares := range map[string]bool{"T": true, "U": true, "ordered": false, "static": false, sync: false} {
			got, _ := c.get(f.State(), topic, format, false)
			stored := f.State().Topic(topic)
			want := encodeRoute(f.State(), stored, freshGroups(f.State(), stored, ""), format)
			if (got == first) != shares || string(got.Body) != string(want) {
				t.Errorf("%s as %v: shared: %t, want %t\ngot  %s\nwant %s", topic, format, got == first, shares, got.Body, want)
			}
		}
	}
}

func TestEscapesMakeARouteLarge(t *testing.T) {
	topic := new(fsm.Topic)
	for range 20 {
		topic.Mappings = append(topic.Mappings, &protocol.QueueMapping{Scope: string(make([]byte, 1000))})
	}
	if !isLargeRoute(fsm.New().State(), topic, nil) {
		t.Error("a route of 120 kB counts as small")
	}
}

func TestRouteCacheIsBounded(t *testing.T) {
	f, r := fsm.New(), &fsm.Registration{Broker: "b", Addr: "a:1", Cluster: "c", HasTable: true}
	for i := range 500 {
		r.Topics = append(r.Topics, protocol.TopicConfig{Name: fmt.Sprintf("topic-%05d", i)})
	}
	f.Apply(1, 0, decoded(t, fsm.RegisterBroker(r)))
	cache := newRouteCache(routeShards * 4096)
	for range 2 {
		for _, config := range r.Topics {
			topic := config.Name
			if response, _ := cache.get(f.State(), topic, routeFormat{zone: topic}, false); response == nil { // without zones, all topics would share one response
				t.Fatalf("no route of %s", topic)
			}
		}
	}
	for i := range cache.shards {
		s := &cache.shards[i]
		sum := 0
		for _, e := range s.byHash {
			sum += e.size()
		}
		if s.bytes != sum || s.bytes > 4096 {
			t.Errorf("shard %d counts %d bytes, holds %d, may hold 4096", i, s.bytes, sum)
		}
	}
}

// TestLargeRoutesAreShared promises that all queries for a route share one response, however large it is.
func TestLargeRoutesAreShared(t *testing.T) {
	f, r := fsm.New(), &fsm.Registration{Broker: "b", Addr: "a:1", Cluster: "c", HasTable: true, Topics: []protocol.TopicConfig{{Name: "t1"}, {Name: "t2"}}}
	f.Apply(1, 0, decoded(t, fsm.RegisterBroker(r)))
	f.Apply(2, 0, decoded(t, fsm.ChangeSettings(map[string]string{"orderMessageEnable": "true"})))
	f.Apply(3, 0, decoded(t, fsm.PutKV(fsm.OrderNamespace, "t1", strings.Repeat("b", 200_000))))
	cache := newRouteCache(0) // every route is too large for this cache
	first := standardRoute(cache, f, "t1")
	if second := standardRoute(cache, f, "t1"); first == nil || first != second {
		t.Error("the second query got another copy")
	}
	if len(first.Body) < 200_000 {
		t.Errorf("the route has %d bytes", len(first.Body))
	}
}
