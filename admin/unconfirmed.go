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
		if err == nil {
			h.markUnconfirmed(r.Context(), w.Header(), old.Load())
		}
		respond(w, answer, err)
	})
}

func (h *handler) markUnconfirmed(ctx context.Context, header http.Header, isOld bool) {
	status, err := h.Cluster.Status(ctx)
	if isOld || err != nil || status.Leader == "" || status.Alone != nil {
		header.Set(api.HeaderUnconfirmed, "true")
	}
	if status.Alone != nil {
		header.Set(api.HeaderAlone, string(status.Alone.Cause))
	}
}
