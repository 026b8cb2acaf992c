package clients

import (
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	"namesrv/fsm"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/remoting/protocol"
)

// newRecord returns a record with a memory limit in bytes, and a function that adds a client's route request to it. The
// function identifies the client by host and number. The topics T0, T1 and T2 exist.
func newRecord(t *testing.T, limit int) (*Tracker, func(host string, number int, topic string)) {
	tables := fsm.New()
	register, err := fsm.Decode(fsm.RegisterBroker(&fsm.Registration{Broker: "b", Addr: "b:1", Cluster: "c", HasTable: true,
		Topics: []protocol.TopicConfig{{Name: "T0"}, {Name: "T1"}, {Name: "T2"}}}).Encode(fsm.Level))
	if err != nil {
		t.Fatal(err)
	}
	tables.Apply(1, 0, register)
	r := New(tables.State)
	r.limit = limit
	known := make(map[string]*client)
	return r, func(host string, number int, topic string) {
		key := fmt.Sprint(host, ":", number)
		if known[key] == nil {
			known[key] = &client{remote: key}
		}
		r.add(known[key], new(protocol.Command), query{topic: topic, at: r.now()})
	}
}

// TestFloodDoesNotPushOutClients promises that requests for random names do not make the peer forget the users of real topics, and that the
// memory stays limited.
func TestFloodDoesNotPushOutClients(t *testing.T) {
	const limit = 100_000
	r, query := newRecord(t, limit)
	for i := range 100 {
		query(fmt.Sprint("10.0.0.", i), 1, fmt.Sprint("T", i%3))
	}
	query("6.6.6.6", 0, "T0")
	for i := range 100_000 {
		query("6.6.6.6", i%10, fmt.Sprint("random", i))
		if r.size > limit {
			t.Fatalf("%d bytes are used, at most %d are allowed", r.size, limit)
		}
	}
	for topic, want := range []int{35, 33, 33} {
		if list := r.List(&peerpb.ListClients{Topic: fmt.Sprint("T", topic)}).Clients; len(list) != want {
			t.Errorf("%d clients of topic T%d are left, want %d", len(list), topic, want)
		}
	}
	if r.complete != 0 {
		t.Error("the record counts as incomplete, although only requests for unknown topics were forgotten")
	}
	size := 0
	for c := range r.connected {
		for _, q := range c.all {
			if size += q.size(); *c.find(q.topic) != q {
				t.Fatalf("the request for %s is not found", q.topic)
			}
		}
	}
	if size != r.size {
		t.Errorf("the entries take %d bytes, but %d are counted", size, r.size)
	}
}

// TestForgottenTopicsAreAdmitted promises that the record counts as incomplete after it had to forget requests for
// existing topics.
func TestForgottenTopicsAreAdmitted(t *testing.T) {
	r, query := newRecord(t, 10_000)
	for i := range 1000 {
		query("10.0.0.1", i, "T0")
	}
	if r.complete == 0 || r.size > r.limit {
		t.Errorf("complete since %v with %d bytes", r.complete, r.size)
	}
}

// TestForgottenTopicsCountAsUsed promises that a topic still counts as used after the peer had to forget the requests
// for it. Otherwise, a client with many requests could make used topics look unused.
func TestForgottenTopicsCountAsUsed(t *testing.T) {
	r, query := newRecord(t, 10_000)
	r.start = r.start.Add(-time.Hour)
	query("10.0.0.1", 1, "T0")
	r.limit = 0
	query("10.0.0.1", 2, "T1")
	if clients, _ := r.allClients(); len(clients) > 0 && len(clients[0].all) > 0 {
		t.Fatal("nothing was forgotten")
	}
	used := r.Used(&peerpb.ListUsed{WithinMillis: 1 << 40})
	got := slices.Sorted(slices.Values(used.Topics))
	if want := slices.Sorted(slices.Values([]uint64{Hash("T0"), Hash("T1")})); !slices.Equal(got, want) {
		t.Errorf("used topics %v, want %v", got, want)
	}
	if used.WatchedMillis < uint64(time.Hour.Milliseconds()) {
		t.Errorf("the answer covers only %d ms", used.WatchedMillis)
	}
}

func TestIdleClientTakesLittleMemory(t *testing.T) {
	const clients, most = 15_000, 500
	heap := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	r, _ := newRecord(t, maxBytes)
	before := heap()
	for range clients {
		c := new(client)
		for _, topic := range []string{"T0", "T1", "T2", "unknown", "missing"} {
			r.add(c, new(protocol.Command), query{topic: topic})
		}
	}
	each := (heap() - before) / clients
	if t.Log(each, "bytes for each client"); each > most || len(r.connected) != clients {
		t.Errorf("%d clients take %d bytes each, want at most %d", len(r.connected), each, most)
	}
}
