package httpapi

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"namesrv/admin/api"
	"namesrv/cluster"
	"namesrv/internal/nameserver/store"
)

// TestUnconfirmedAnswersAreMarked promises that a response has the header Namesrv-Unconfirmed if it contains possibly
// stale data, and that other answers do not have it.
func TestUnconfirmedAnswersAreMarked(t *testing.T) {
	isolated := api.Status{Leader: "n1", Alone: &api.Isolation{Cause: api.CauseBehind}}
	tests := []struct {
		name          string
		status        api.Status
		err           error
		marked, cause string
	}{
		{"confirmed", api.Status{Leader: "n1"}, nil, "", ""},
		{"no leader is known", api.Status{}, nil, "true", ""},
		{"isolated", isolated, nil, "true", "behind"},
		{"a failure", api.Status{}, cluster.ErrNoLeader, "", ""},
	}
	for _, tc := range tests {
		events := newHistory().server()
		events.peerStatus = func() api.Status { return tc.status }
		events.catchUp = func(context.Context) error { return tc.err }
		server := httptest.NewServer(events.readOrStream())
		for _, accept := range []string{"application/json", api.EventStream} {
			r, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, nil)
			r.Header.Set("Accept", accept)
			response, err := server.Client().Do(r)
			if err != nil {
				t.Fatal(err)
			}
			response.Body.Close()
			got := response.Header
			if got.Get(api.HeaderUnconfirmed) != tc.marked || got.Get(api.HeaderAlone) != tc.cause {
				t.Errorf("%s, as %s: %s, %v", tc.name, accept, response.Status, got)
			}
		}
		server.Close()
	}
}

// slowLeader is a cluster whose leader does not confirm reads in time.
type slowLeader struct{ store.RaftCluster }

func (slowLeader) ReadIndex(context.Context, ...string) (bool, error) {
	return false, context.DeadlineExceeded
}

func (slowLeader) HasBeenUpToDate() bool { return true }

func TestStaleReadIsMarkedDespiteALeader(t *testing.T) {
	c, _ := testCalls()
	tables := store.New(store.Config{Tables: store.NewTables(), Raft: slowLeader{}})
	handler := c.readHandler(func(r *http.Request) (any, error) {
		_, err := tables.Read(r.Context(), store.Routes)
		return nil, err
	})
	response := httptest.NewRecorder()
	handler.ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil))
	if response.Header().Get(api.HeaderUnconfirmed) != "true" {
		t.Errorf("%d, %v", response.Code, response.Header())
	}
}
