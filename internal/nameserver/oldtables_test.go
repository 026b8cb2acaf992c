package nameserver

import (
	"context"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
	"weak"

	"golang.org/x/sync/semaphore"

	"namesrv/fsm"
	"namesrv/internal/nameserver/register"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting/protocol"
)

// TestWaitingRequestsHoldNoTables promises that deleted data is freed while requests wait for their turn. Otherwise, a
// client could fill the memory by replacing its data again and again.
func TestWaitingRequestsHoldNoTables(t *testing.T) {
	lock := func(s *Service, body *store.SharedBody) func() {
		building, done := make(chan struct{}), make(chan struct{})
		go body.Get(s.Tables, func(*fsm.State) store.BodyCacheKey { return store.BodyCacheKey{} }, func(*fsm.State) []byte { close(building); <-done; return nil })
		<-building
		return func() { close(done) }
	}
	changed, repeated := master(manyTopics(2*register.SlowTopics)...), master("t1", "t2")
	changed.counter++
	route := &protocol.Command{Code: protocol.GetRouteInfoByTopic, ExtFields: fields{"topic": "large"}}
	tests := map[string]struct {
		request *protocol.Command
		block   func(*Service) (unblock func())
		waitsIn string
	}{
		"changed registration":   {changed.request(), func(s *Service) func() { return hold(s.AwaitTurn) }, "(*Store).AwaitTurn"},
		"undecoded registration": {changed.request(), func(s *Service) func() { return fill(s.registrations.Decoder.Large, register.MaxDecoded) }, "(*registrationDecoder).decode"},
		"large route":            {route, func(s *Service) func() { return hold(s.AwaitLargeResponse) }, "(*Handlers).awaitRoute"},
		"topics":                 {&protocol.Command{Code: protocol.GetAllTopicList}, func(s *Service) func() { return lock(s, &s.all) }, "(*topicHandlers).allTopics"},
		"brokers":                {&protocol.Command{Code: protocol.GetBrokerClusterInfo}, func(s *Service) func() { return lock(s, s.listIn("")) }, "(*brokerHandlers).clusterInfo"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			c := r.dial()
			c.register(repeated)
			r.enableOrders()
			c.want(protocol.Success, protocol.PutKVConfig, fields{"namespace": fsm.OrderNamespace, "key": "large", "value": strings.Repeat("b", 100_000)})
			queues := []protocol.QueueData{{BrokerName: repeated.request().ExtFields["brokerName"], Read: 8}}
			if _, err := r.service.ChangeOrFail(t.Context(), fsm.RegisterTopic("large", queues), nil); err != nil {
				t.Fatal(err)
			}
			var sending sync.WaitGroup
			defer sending.Wait()
			defer tt.block(r.service)()
			sending.Go(func() { c.send(tt.request) })
			awaitCall(t, tt.waitsIn)
			old := weak.Make(r.tables.State())
			r.dial().want(protocol.Success, protocol.PutKVConfig, fields{"namespace": "n", "key": "k", "value": "v"})
			for try := 0; try < 20 && old.Value() != nil; try++ { // the request may not have reached its wait yet
				runtime.GC()
			}
			if old.Value() != nil {
				t.Error("the old tables are still in memory")
			}
		})
	}
}

// fill takes all units of a semaphore of the given size.
func fill(s *semaphore.Weighted, size int64) (free func()) {
	_ = s.Acquire(context.Background(), size) // fails only when the context ends
	return func() { s.Release(size) }
}

// hold takes the turn that a method of the store waits for.
func hold(await func(context.Context) (release func(), err error)) (free func()) {
	free, err := await(context.Background())
	if err != nil {
		panic(err)
	}
	return free
}

// awaitCall waits until a goroutine runs a method with the given name.
func awaitCall(t *testing.T, method string) {
	t.Helper()
	stacks, end := make([]byte, 1<<20), time.Now().Add(time.Minute)
	for !strings.Contains(string(stacks[:runtime.Stack(stacks, true)]), method+"(") {
		if time.Now().After(end) {
			t.Fatal("no goroutine calls ", method)
		}
		runtime.Gosched()
	}
}

// TestSharedBodyIsNeverStale promises that a list contains every change that was made before it was requested, although
// waiting requests share one body.
func TestSharedBodyIsNeverStale(t *testing.T) {
	raft := &fakeRaft{tables: store.NewTables()}
	var shared store.SharedBody
	var clients sync.WaitGroup
	for client := range 8 {
		clients.Go(func() {
			namespace, key := strconv.Itoa(client%2), strconv.Itoa(client)
			for i := range 500 {
				value := key + "-" + strconv.Itoa(i)
				_, err := raft.Propose(t.Context(), fsm.PutKV(namespace, key, value).Encode(fsm.Level))
				if body := shared.Namespace(raft.tables, namespace); err != nil || !strings.Contains(string(body), value) {
					t.Errorf("%s lacks %s: %v", body, value, err)
					return
				}
			}
		})
	}
	clients.Wait()
}

// TestLargeUnregistrationWaitsForItsTurn promises that a burst of unregistrations cannot put many slow entries into the
// log at once.
func TestLargeUnregistrationWaitsForItsTurn(t *testing.T) {
	r, b := newRig(t), master(manyTopics(2*register.SlowTopics)...)
	c := r.dial()
	c.register(b)
	unblock := hold(r.service.AwaitTurn)
	var sending sync.WaitGroup
	defer sending.Wait()
	defer unblock()
	sending.Go(func() { c.call(protocol.UnregisterBroker, b.unregister()) })
	awaitCall(t, "(*Store).AwaitTurn")
}
