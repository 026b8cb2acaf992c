package httpapi

import (
	"net/http"
	"sync/atomic"

	"namesrv/admin/api"
	"namesrv/internal/nameserver/store"
)

// readHandler serves a read. It adds the header Namesrv-Unconfirmed if the response may be stale.
func (c *callRunner) readHandler(do callFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		response, err := c.read(w, r, do)
		respond(w, response, err)
	})
}

// read is like run, and marks a result that may be stale.
func (c *callRunner) read(w http.ResponseWriter, r *http.Request, do callFunc) (any, error) {
	var old atomic.Bool
	r = r.WithContext(store.WithUnconfirmed(r.Context(), func() { old.Store(true) }))
	response, err := c.run(w, r, c.Timeout, do)
	if err == nil {
		c.markUnconfirmed(w.Header(), old.Load())
	}
	return response, err
}

func (c *callRunner) markUnconfirmed(header http.Header, isOld bool) {
	status := c.peerStatus()
	if isOld || status.Leader == "" || status.Alone != nil {
		header.Set(api.HeaderUnconfirmed, "true")
	}
	if status.Alone != nil {
		header.Set(api.HeaderAlone, string(status.Alone.Cause))
	}
}
