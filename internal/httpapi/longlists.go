package httpapi

import (
	"net/http"
	"time"

	"namesrv/admin/api"
)

// maxLists is the maximum number of clients to which this peer sends a list of topics, brokers, KV entries or events at
// the same time. Each list can take 100 MB of memory.
const maxLists = 4

// maxDownloads is the maximum number of backups, or of profiles of one kind, that this peer produces at the same time.
// Dozens of them would keep Raft's heartbeats from a single CPU.
const maxDownloads = 4

// fewAtATime serves a call that can have a very long answer. If maxLists such answers are being sent already, the call
// waits until one of them is complete.
func (c *callRunner) fewAtATime(next http.Handler) http.Handler {
	return c.inTurns(c.lists, "large list requests", next)
}

// fewDownloads is like fewAtATime, for backups and profiles. Each handler has its own limit, so that neither slow
// readers of lists nor long recordings can block a backup.
func (c *callRunner) fewDownloads(what string, next http.Handler) http.Handler {
	return c.inTurns(make(chan struct{}, maxDownloads), what, next)
}

// inTurns serves as many requests at a time as the channel has room for. The others wait for up to Config.Timeout.
func (c *callRunner) inTurns(turns chan struct{}, what string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case turns <- struct{}{}:
			defer func() { <-turns }()
			next.ServeHTTP(w, r)
		case <-time.After(c.Timeout):
			fail(w, failure(api.KindBusy, "this peer is already serving %d %s: try again, or use another peer",
				cap(turns), what))
		case <-r.Context().Done():
			fail(w, clientClosed(api.KindBusy, "the request was dropped"))
		}
	})
}
