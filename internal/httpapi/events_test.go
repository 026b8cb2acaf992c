package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-hclog"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/fsm/eventlog"
	"namesrv/fsm/history"
)

// testHistory is an event history of the cluster "u1" to which tests add events directly.
type testHistory struct {
	mu      sync.Mutex // guards the fields below
	events  []*history.Event
	filter  api.EventFilter // of the last read
	changed chan struct{}
}

func newHistory() *testHistory { return &testHistory{changed: make(chan struct{})} }

// add adds several events, all with the same log index.
func (h *testHistory) add(index uint64, count int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for i := range count {
		h.events = append(h.events, &history.Event{Index: index, Title: fmt.Sprint(index, "/", i)})
	}
	close(h.changed)
	h.changed = make(chan struct{})
}

func (h *testHistory) read(f api.EventFilter) api.Events {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.filter = f
	return eventsOf(eventlog.Restored(h.events, 0), "u1", f, byNames(f.Topic))
}

func (h *testHistory) nextChange() <-chan struct{} {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.changed
}

func (h *testHistory) server() *eventServer {
	c, _ := testCalls()
	return &eventServer{
		callRunner: c, catchUp: func(context.Context) error { return nil }, history: h.read,
		subscribers: subscribers{changed: h.nextChange}, backlogs: make(chan struct{}, maxBacklogs),
	}
}

func (h *testHistory) client(t *testing.T) *client.Client {
	return clientOf(t, h.server().readOrStream())
}

var errEnough = errors.New("enough")

// follow receives events that are newer than those in previous, until it has at least minimum events. It returns their
// titles and the last message. After each message before the last one, it calls onMessage, so that the test can cause
// further events.
func follow(t *testing.T, client *client.Client, previous api.Events, minimum int, onMessage func()) (titles []string, last api.Events) {
	t.Helper()
	err := client.FollowEvents(t.Context(), api.EventFilter{Cluster: previous.Cluster, After: previous.Index}, time.Minute, func(found api.Events) error {
		for _, e := range found.Events {
			titles = append(titles, e.Title)
		}
		if last = found; len(titles) >= minimum {
			return errEnough
		}
		onMessage()
		return nil
	})
	if !errors.Is(err, errEnough) {
		t.Fatal(err)
	}
	return titles, last
}

// TestSubscriberContinuesElsewhere promises that a client that subscribes to events can disconnect after any message
// and continue at another peer. It then gets every event exactly once.
func TestSubscriberContinuesElsewhere(t *testing.T) {
	f, other := newHistory(), newHistory()
	both := func(index uint64, count int) {
		f.add(index, count)
		other.add(index, count)
	}
	both(3, 1)
	both(4, 3*streamBatch)
	both(5, 1)
	first, at := follow(t, f.client(t), api.Events{}, 1, func() {})
	if at.Index != 4 || len(first) != 1+3*streamBatch {
		t.Fatalf("%d events up to log index %d: the events of one log entry must stay together", len(first), at.Index)
	}
	second, _ := follow(t, other.client(t), at, 2, func() { both(9, 1) })
	if diff := cmp.Diff([]string{"5/0", "9/0"}, second); diff != "" {
		t.Error(diff)
	}
}

func TestPositionOfAnotherCluster(t *testing.T) {
	f := newHistory()
	f.add(3, 1)
	got, err := f.client(t).Events(t.Context(), api.EventFilter{Cluster: "u0", After: 1000})
	if want := (api.Events{Cluster: "u1", Index: 3, Reset: true, Events: []api.Event{}}); err != nil || cmp.Diff(want, got) != "" {
		t.Errorf("%+v, %v", got, err)
	}
}

// TestSubscribersLeaveRoom promises that many subscribers to events do not keep other clients from using the HTTP
// port, and that the server can shut down while they are connected.
func TestSubscribersLeaveRoom(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := NewServer(newHistory().server().readOrStream(), hclog.NewNullLogger())
	served, ended := make(chan error, 1), make(chan error, 2*maxConns)
	go func() { served <- server.Serve(listener) }()
	c := NewClient(t, listener.Addr().String(), "")
	for range 2 * maxConns {
		connected := make(chan struct{})
		go func() {
			ended <- c.FollowEvents(context.WithoutCancel(t.Context()), api.EventFilter{}, time.Minute, func(api.Events) error {
				close(connected)
				return nil
			})
		}()
		select {
		case <-connected:
		case err := <-ended:
			t.Fatal(err)
		}
	}
	if _, err := c.Events(t.Context(), api.EventFilter{}); err != nil {
		t.Error(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := server.Shutdown(ctx); err != nil {
		t.Error(err)
	}
	for range 2 * maxConns {
		if err := <-ended; !errors.Is(err, client.ErrUnreachable) {
			t.Error(err)
		}
	}
	if err := <-served; !errors.Is(err, http.ErrServerClosed) {
		t.Error(err)
	}
}

func TestQueryOfFilter(t *testing.T) {
	want := api.EventFilter{After: 7, Cluster: "u1", Since: time.Unix(1_700_000_000, 0).UTC(), Topic: "a&b", Broker: "b", Kind: history.KV, Limit: 3}
	f := newHistory()
	if _, err := f.client(t).Events(t.Context(), want); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, f.filter); diff != "" {
		t.Error(diff)
	}
}

// slowClient is the connection of a client that reads nothing until the test allows it through a channel.
type slowClient struct {
	*httptest.ResponseRecorder
	reached *atomic.Int32 // number of clients that a server has written to
	reads   chan struct{}
}

func (c slowClient) Write(p []byte) (int, error) {
	if c.Body.Len() == 0 {
		c.reached.Add(1)
		<-c.reads
	}
	return c.ResponseRecorder.Write(p)
}

// TestOldEventsTakeTurns promises that at most maxBacklogs new subscribers receive old events from the history at the
// same time, because these events need much memory. Even if all these subscribers read slowly, other clients can
// still request a list of events.
func TestOldEventsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		events := newHistory()
		events.add(1, 1)
		h := events.server()
		var reached atomic.Int32
		reads := make(chan struct{})
		for range maxBacklogs + 2 {
			go h.sendBacklog(t.Context(), newStream(slowClient{httptest.NewRecorder(), &reached, reads}), api.EventFilter{})
		}
		synctest.Wait()
		list := httptest.NewRecorder()
		h.readOrStream().ServeHTTP(list, httptest.NewRequestWithContext(t.Context(), "GET", "/v1/events", nil))
		if list.Code != http.StatusOK || list.Body.Len() == 0 {
			t.Errorf("list of events: %d %s", list.Code, list.Body)
		}
		for _, want := range []int32{maxBacklogs, maxBacklogs + 1} {
			if synctest.Wait(); reached.Load() != want {
				t.Errorf("%d clients get old events, want %d", reached.Load(), want)
			}
			reads <- struct{}{}
		}
		close(reads)
	})
}

// TestSubscribersShareMessages promises that events are read from the history and encoded only once if several
// subscribers wait for the same events.
func TestSubscribersShareMessages(t *testing.T) {
	tables := newHistory()
	tables.add(5, 1)
	h := tables.server()
	send := func(filter api.EventFilter) string {
		out := httptest.NewRecorder()
		if events, ok := h.sendNew(newStream(out), tables.nextChange(), filter); !ok || events.Index < 5 {
			t.Errorf("index %d, connected %t", events.Index, ok)
		}
		return out.Body.String()
	}
	first := send(api.EventFilter{After: 4})
	tables.filter = api.EventFilter{}
	if again := send(api.EventFilter{After: 4}); !strings.Contains(first, "5/0") || again != first || tables.filter.After != 0 {
		t.Errorf("%q, then %q after reading with %+v", first, again, tables.filter)
	}
	if next := send(api.EventFilter{After: 5}); next != "" {
		t.Errorf("%q without new events", next)
	}
	tables.add(6, 1)
	if next := send(api.EventFilter{After: 5}); strings.Contains(next, "5/0") || !strings.Contains(next, "6/0") {
		t.Errorf("%q after event 6", next)
	}
}
