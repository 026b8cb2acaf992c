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
	"namesrv/remoting/protocol"
)

// TestWaitingRequestsHoldNoTables promises that deleted data is freed while requests wait for their turn. Otherwise, a
// client could fill the memory by replacing its data again and again.
func TestWaitingRequestsHoldNoTables(t *testing.T) {
	lock := func(mu *sync.Mutex) func() { mu.Lock(); return mu.Unlock }
	changed, repeated := master(manyTopics(2*slowTopics)...), master("t1", "t2")
	changed.counter++
	route := &protocol.Command{Code: protocol.GetRouteInfoByTopic, ExtFields: fields{"topic": "large"}}
	tests := map[string]struct {
		request *protocol.Command
		block   func(*Service) (unblock func())
		waitsIn string
	}{
		"changed registration":   {changed.request(), func(s *Service) func() { return fill(s.turn, 1) }, "(*store).awaitTurn"},
		"undecoded registration": {changed.request(), func(s *Service) func() { return fill(s.decoder.large, maxDecoded) }, "(*registrationDecoder).decode"},
		"large route":            {route, func(s *Service) func() { return fill(s.largeAnswers, 1) }, "(*routeHandlers).awaitRoute"},
		"topics":                 {&protocol.Command{Code: protocol.GetAllTopicList}, func(s *Service) func() { return lock(&s.all.mu) }, "(*sharedBody).get"},
		"brokers":                {&protocol.Command{Code: protocol.GetBrokerClusterInfo}, func(s *Service) func() { return lock(&s.brokerHandlers.list.mu) }, "(*sharedBody).get"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			c := r.dial()
			c.register(repeated)
			r.enableOrders()
			c.want(protocol.Success, protocol.PutKVConfig, fields{"namespace": fsm.OrderNamespace, "key": "large", "value": strings.Repeat("b", 100_000)})
			queues := []protocol.QueueData{{BrokerName: repeated.request().ExtFields["brokerName"], Read: 8}}
			if _, err := r.service.change(t.Context(), fsm.EncodeRegisterTopic("large", queues), nil); err != nil {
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

// TestSharedBodyIsNeverOutdated promises that a list contains every change that was made before it was requested, although
// waiting requests share one body.
func TestSharedBodyIsNeverOutdated(t *testing.T) {
	group := &fakeGroup{tables: NewTables()}
	var shared sharedBody
	var clients sync.WaitGroup
	for client := range 8 {
		clients.Go(func() {
			namespace, key := strconv.Itoa(client%2), strconv.Itoa(client)
			for i := range 500 {
				value := key + "-" + strconv.Itoa(i)
				_, err := group.Propose(t.Context(), fsm.EncodePutKV(namespace, key, value))
				if body := shared.namespace(group.tables, namespace); err != nil || !strings.Contains(string(body), value) {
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
	r, b := newRig(t), master(manyTopics(2*slowTopics)...)
	c := r.dial()
	c.register(b)
	unblock := fill(r.service.turn, 1)
	var sending sync.WaitGroup
	defer sending.Wait()
	defer unblock()
	sending.Go(func() { c.call(protocol.UnregisterBroker, b.unregister()) })
	awaitCall(t, "(*store).awaitTurn")
}
