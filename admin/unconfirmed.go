package admin

import (
	"context"
	"net/http"
	"sync/atomic"

	"namesrv/admin/api"
)

// readShared serves a read of replicated data. It adds the header Namesrv-Unconfirmed if the answer may be outdated.
func (c *calls) readShared(do call) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var old atomic.Bool
		r = r.WithContext(c.Reading(r.Context(), func() { old.Store(true) }))
		answer, err := c.run(w, r, c.Timeout, do)
		if err == nil {
			c.markUnconfirmed(r.Context(), w.Header(), old.Load())
		}
		respond(w, answer, err)
	})
}

func (c *calls) markUnconfirmed(ctx context.Context, header http.Header, isOld bool) {
	status, err := c.Cluster.Status(ctx)
	if isOld || err != nil || status.Leader == "" || status.Alone != nil {
		header.Set(api.HeaderUnconfirmed, "true")
	}
	if status.Alone != nil {
		header.Set(api.HeaderAlone, string(status.Alone.Cause))
	}
}
