package admin

import (
	"context"
	"net/http"
	"sync/atomic"

	"namesrv/admin/api"
)

// readShared serves a read of replicated data. It adds the header Namesrv-Unconfirmed if the answer may be outdated.
func (h *handler) readShared(do call) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var old atomic.Bool
		r = r.WithContext(h.Reading(r.Context(), func() { old.Store(true) }))
		answer, err := h.run(w, r, h.Timeout, do)
		if err == nil && (old.Load() || h.leaderless(r.Context())) {
			w.Header().Set(api.HeaderUnconfirmed, "true")
		}
		respond(w, answer, err)
	})
}

// leaderless reports whether this peer has no leader or is alone, so that its data may be outdated.
func (h *handler) leaderless(ctx context.Context) bool {
	status, err := h.Cluster.Status(ctx)
	return err != nil || status.Leader == "" || status.Alone != nil
}
