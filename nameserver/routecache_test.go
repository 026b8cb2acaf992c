package nameserver

import (
	"runtime"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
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
		change []byte
		kept   bool
	}{
		{"another topic of another broker", fsm.EncodeRegister(registration("b1", "10.0.0.2:1", 6, "V", "W")), true},
		{"another topic of the same broker", fsm.EncodeRegister(registration("b0", "10.0.0.1:1", 6, "T", "U", "V")), true},
		{"a key of another namespace", fsm.EncodePutKV("N", "T", "v"), true},
		{"the order of another topic", fsm.EncodePutKV(fsm.OrderNamespace, "U", "b0:4"), true},
		{"the topic's order", fsm.EncodePutKV(fsm.OrderNamespace, "T", "b0:4"), false},
		{"the topic at another broker", fsm.EncodeRegister(registration("b1", "10.0.0.2:1", 6, "T", "W")), false},
		{"the topic's permission", fsm.EncodeRegister(registration("b0", "10.0.0.1:1", 4, "T", "U")), false},
		{"the broker's address", fsm.EncodeRegister(registration("b0", "10.0.0.3:1", 7, "T", "U")), false},
		{"a drained broker", fsm.EncodePutKV(fsm.DrainNamespace, "b0", ""), false},
		{"filter servers", fsm.EncodeRegister(filters), false},
		{"a setting", fsm.EncodeSetOptions(map[string]string{"orderMessageEnable": "false"}), false},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			f := fsm.New()
			f.Apply(1, 0, decoded(t, fsm.EncodeSetOptions(map[string]string{"orderMessageEnable": "true"})))
			f.Apply(2, 0, decoded(t, fsm.EncodeRegister(registration("b0", "10.0.0.1:1", 6, "T", "U"))))
			c := newRouteCache(1 << 20)
			before := c.get(f, "T", protocol.Standard)
			f.Apply(3, 0, decoded(t, tt.change))
			after := c.get(f, "T", protocol.Standard)
			if (after == before) != tt.kept {
				t.Errorf("kept: %v, want %v\nbefore %s\nafter  %s", after == before, tt.kept, before.Body, after.Body)
			}
			if fresh := newRouteCache(1<<20).get(f, "T", protocol.Standard); string(fresh.Body) != string(after.Body) {
				t.Errorf("answered %s, want %s", after.Body, fresh.Body)
			}
			if again := c.get(f, "T", protocol.Standard); again != after {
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
	f.Apply(1, 0, decoded(t, fsm.EncodeRegister(r)))
	c := newRouteCache(1 << 20)
	c.get(f, "T", protocol.Standard)
	f.Apply(2, 0, decoded(t, fsm.EncodePutKV("N", "K", "v")))
	c.get(f, "T", protocol.Standard)
	for i := range c.shards {
		shard := &c.shards[i]
		for _, e := range shard.byHash {
			if e.validFor.Load() != c.basisOf(f.State()) {
				t.Error("the tables of the second question were not remembered")
			}
		}
	}
}

func decoded(t testing.TB, command []byte) fsm.Command {
	t.Helper()
	c, err := fsm.Decode(command)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestRouteCacheFreesOldTables(t *testing.T) {
	f, c := fsm.New(), newRouteCache(1<<20)
	r := &fsm.Registration{Broker: "b", Addr: "a:1", Cluster: "c", HasTable: true, Topics: []protocol.TopicConfig{{Name: "T"}, {Name: "U"}}}
	f.Apply(1, 0, decoded(t, fsm.EncodeRegister(r)))
	c.get(f, "T", protocol.Standard)
	topic, group := weak.Make(f.State().Topic("T")), weak.Make(f.State().Broker("b"))
	f.Apply(2, 0, decoded(t, fsm.EncodeRemove([]fsm.Removal{{Key: fsm.Key("c", "b", "a:1"), Registered: 1}})))
	runtime.GC()
	if topic.Value() != nil || group.Value() != nil {
		t.Error("the topic or the group of a removed broker is still in memory")
	}
	runtime.KeepAlive(c)
}

// TestLargeRoutesAreBuiltInTurn promises that a route with many brokers is refused while too many such routes wait, and
// that other routes are still answered.
func TestLargeRoutesAreBuiltInTurn(t *testing.T) {
	f, c := fsm.New(), newRouteCache(1<<20)
	for i := range manyBrokers + 1 {
		name := strconv.Itoa(i)
		r := &fsm.Registration{Broker: name, Addr: "a:1", Cluster: "c", HasTable: true, Topics: []protocol.TopicConfig{{Name: "T"}, {Name: name}}}
		f.Apply(uint64(i+1), 0, decoded(t, fsm.EncodeRegister(r)))
	}
	c.building.slots <- struct{}{}
	c.building.waiting.Store(maxWaiting)
	for topic, want := range map[string]protocol.Code{"T": protocol.SystemError, "0": protocol.Success} {
		if all, zone := c.get(f, topic, protocol.Standard), c.zoneAnswer(f, topic, "z"); all.Code != want || zone.Code != want {
			t.Errorf("topic %s: codes %d and %d, want %d", topic, all.Code, zone.Code, want)
		}
	}
}

func TestCompactFreesTablesAndRoutes(t *testing.T) {
	r := newRig(t)
	r.dial().register(master("t1", "t2"))
	before := r.tables.State()
	route := r.service.cache.get(r.tables, "t1", protocol.Standard)
	if err := r.service.Compact(); err != nil {
		t.Fatal(err)
	}
	if r.tables.State().Topic("t1") == before.Topic("t1") || r.service.cache.find(routeKey{"t1", protocol.Standard}) != nil {
		t.Error("the old topic or its route is still in use")
	}
	if now := r.service.cache.get(r.tables, "t1", protocol.Standard); string(now.Body) != string(route.Body) {
		t.Errorf("the route has changed to %s", now.Body)
	}
}

// TestOneRouteIsBuiltPerCPU promises that queries for a route with a hundred brokers wait for a free CPU, and that
// their number and their waiting time are limited.
func TestOneRouteIsBuiltPerCPU(t *testing.T) {
	f := fsm.New()
	for i := range 100 {
		r := &fsm.Registration{Broker: strconv.Itoa(i), Addr: "a:1", Cluster: "c", HasTable: true, Topics: []protocol.TopicConfig{{Name: "T"}, {Name: "U"}}}
		f.Apply(uint64(i+1), 0, decoded(t, fsm.EncodeRegister(r)))
	}
	synctest.Test(t, func(t *testing.T) {
		c, cpus, finish := newRouteCache(1<<20), runtime.GOMAXPROCS(0), make(chan *protocol.Command)
		defer close(finish)
		var running, refused atomic.Int32
		for range cpus + maxWaitingRoutes + 10 {
			go func() {
				answer := c.build(f, "T", func(*fsm.State, bool) (*protocol.Command, bool) {
					running.Add(1)
					return <-finish, true
				})
				if answer != nil && answer.Code == protocol.SystemError {
					refused.Add(1)
				}
			}()
		}
		synctest.Wait()
		if got := int(running.Load()); got != cpus {
			t.Errorf("%d routes are built on %d CPUs", got, cpus)
		}
		if got := refused.Load(); got != 10 {
			t.Errorf("%d queries were refused immediately, want 10", got)
		}
		time.Sleep(2 * requestLimit)
		if got := refused.Load(); got != maxWaitingRoutes+10 {
			t.Errorf("only %d queries were refused after the time limit", got)
		}
	})
}

func TestEscapesMakeARouteLarge(t *testing.T) {
	r := new(protocol.TopicRoute)
	for range 80 {
		r.Mappings = append(r.Mappings, protocol.QueueMapping{Scope: string(make([]byte, 1000))})
	}
	if !isLarge(r) {
		t.Errorf("a route of %d bytes counts as small", len(r.AppendJSON(nil, protocol.Legacy)))
	}
}
