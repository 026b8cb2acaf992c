package admin

import (
	"net/http"
	"time"

	"namesrv/admin/api"
)

// maxLists is the maximum number of clients to which this peer sends a list of topics, brokers, KV entries or events at
// the same time. Each list can take 100 MB of memory.
const maxLists = 4

// fewAtATime serves a call that can have a very long answer. If maxLists such answers are being sent already, the call
// waits until one of them is complete.
func (c *calls) fewAtATime(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case c.lists <- struct{}{}:
			defer func() { <-c.lists }()
			next.ServeHTTP(w, r)
		case <-time.After(c.Timeout):
			fail(w, failure(api.KindBusy, "this peer is already serving %d large list requests: try again, "+
				"or use another peer", maxLists))
		case <-r.Context().Done():
		}
	})
}
