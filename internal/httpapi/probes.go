package httpapi

import (
	"io"
	"net/http"
	"strings"
)

// livez answers a liveness probe with 200 as long as the process serves requests.
func livez(w http.ResponseWriter, _ *http.Request) {
	plain(w, http.StatusOK, "ok")
}

// readyz answers a readiness probe with 200 if clients should use this peer. Otherwise it answers with 503 and the
// reasons, one on each line. With ?alone=ok, a peer that is isolated is ready too, unless clients are better off at another one.
func (h *handler) readyz(w http.ResponseWriter, r *http.Request) {
	reasons := h.Cluster.NotReady()
	if len(reasons) > 0 && r.URL.Query().Get("alone") == "ok" && h.Cluster.IsReadyWhileIsolated(r.Context()) {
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
