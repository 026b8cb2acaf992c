package httpapi

import (
	"context"
	"io"
	"net/http"
	"strings"
	"time"

	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/store"
)

// livez answers a liveness probe with 200 as long as the process serves requests.
func livez(w http.ResponseWriter, _ *http.Request) {
	plain(w, http.StatusOK, "ok")
}

// readyz answers a readiness probe with 200 if clients should use this peer. Otherwise it answers with 503 and the
// reasons, one on each line. With ?alone=ok, a peer that is isolated is ready too, unless clients are better off at another one.
func (h *handler) readyz(w http.ResponseWriter, r *http.Request) {
	reasons := h.Peer.notReady()
	if len(reasons) > 0 && r.URL.Query().Get("alone") == "ok" && h.Peer.isReadyWhileIsolated(r.Context()) {
		reasons = nil
	}
	if len(reasons) > 0 {
		plain(w, http.StatusServiceUnavailable, strings.Join(reasons, "\n"))
		return
	}
	plain(w, http.StatusOK, "ok")
}

func plain(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, text+"\n")
}

// notReady returns the reasons why clients should not use this peer, as short lines, or nil if it is ready.
func (p *Peer) notReady() []string {
	if reasons := p.Node.NotReady(); len(reasons) > 0 {
		return reasons
	}
	if !p.Listening() { // check the client port last, because it can close while Node.NotReady runs, which can take a second
		return []string{"the client port is closed"}
	}
	return nil
}

// leaderSearchLimit is how long isReadyWhileIsolated waits for other members. Readiness probes usually give up after two seconds.
const leaderSearchLimit = time.Second

// isReadyWhileIsolated reports whether this peer is isolated and serves routes, and knows of no peer that could do
// better. The peer must have been up to date once, so that a rolling update stops at a peer that a wrong setting keeps
// from reaching the others.
func (p *Peer) isReadyWhileIsolated(ctx context.Context) bool {
	node := p.Node
	if !node.IsIsolated() || !node.HasBeenUpToDate() || p.Config.WithoutLeader == store.ServeNothing {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, leaderSearchLimit)
	defer cancel()
	return !nameserver.LeaderResponds(ctx, node) && p.Listening()
}
