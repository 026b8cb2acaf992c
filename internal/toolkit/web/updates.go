package web

import (
	"io"
	"net/http"
	"time"
)

const (
	minPause        = time.Second      // shortest time between two events
	refreshInterval = 5 * time.Second  // longest time between two events; pages also show times and the state of peers, which are not in the history of changes
	sendTimeout     = 10 * time.Second // time limit for sending one event to a slow viewer
)

// This handler sends an event to the browser whenever it should load the open page again. Events have no content.
func (p *Pages) serveUpdates(w http.ResponseWriter, r *http.Request) {
	ctx, release, err := p.KeepOpen(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	defer release()
	conn := http.NewResponseController(w)
	_ = conn.SetReadDeadline(time.Time{}) // remove the read timeout of the server, because this request stays open
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Accel-Buffering", "no") // asks proxies to pass each event on immediately
	for {
		changed := p.Source.Changed()
		_ = conn.SetWriteDeadline(time.Now().Add(sendTimeout))
		if _, err := io.WriteString(w, "data:\n\n"); err != nil || conn.Flush() != nil {
			return
		}
		pause := time.After(minPause)
		select {
		case <-changed:
		case <-time.After(refreshInterval):
		case <-ctx.Done():
			return
		}
		select {
		case <-pause:
		case <-ctx.Done():
			return
		}
	}
}
