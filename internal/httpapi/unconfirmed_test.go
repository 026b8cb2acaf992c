package httpapi

import (
	"context"
	"net/http"
	"testing"

	"namesrv/admin/api"
)

// TestUnconfirmedAnswersAreMarked promises that a response has the header Namesrv-Unconfirmed if it contains possibly
// stale data, and that other answers do not have it.
func TestUnconfirmedAnswersAreMarked(t *testing.T) {
	tests := []struct {
		name   string
		leader string
		old    bool // whether the response may contain stale data
		path   string
		status int
		marked bool
	}{
		{"confirmed", "n1", false, "/v1/topics", 200, false},
		{"not confirmed", "n1", true, "/v1/topics", 200, true},
		{"no leader is known", "", false, "/v1/brokers", 200, true},
		{"the members, without a leader", "", false, "/v1/members", 200, true},
		{"the status, without a leader", "", false, "/v1/status", 200, false},
		{"all KV entries", "", false, "/v1/kv", 200, true},
		{"event stream", "n1", true, "/v1/events", 200, true},
		{"a failure", "", true, "/v1/kv/none", 404, false},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			f := serve(t, func(cfg *Config) {
				cfg.Reading = func(ctx context.Context, unconfirmed func()) context.Context {
					if tc.old {
						unconfirmed()
					}
					return ctx
				}
			})
			f.cluster.status.Leader = tc.leader
			r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, f.url+tc.path, http.NoBody)
			if err != nil {
				t.Fatal(err)
			}
			if tc.path == "/v1/events" {
				r.Header.Set("Accept", "text/event-stream")
			}
			response, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(r)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			if marked := response.Header.Get(api.HeaderUnconfirmed) == "true"; response.StatusCode != tc.status || marked != tc.marked {
				t.Errorf("answered %d, marked %v; want %d, %v", response.StatusCode, marked, tc.status, tc.marked)
			}
		})
	}
}
