package admin

import (
	"context"
	"crypto/hmac"
	"net"
	"net/http"
	"strings"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/membership"
)

// localOnly protects a server without a token. It refuses requests whose Host header is not localhost or a loopback
// address, on all paths of the HTTP port. Otherwise, a page in a browser on this machine could use the port through DNS
// rebinding.
func (h *handler) localOnly(next http.Handler) http.Handler {
	if h.Token != "" {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !namesLoopback(r) {
			h.deny(w, r, failure(api.KindForbidden,
				"refused: the request is for host %q, and a server without a token answers only to localhost and 127.0.0.1: "+
					"use one of them, or start the server with --admin-token-file", r.Host))
			return
		}
		next.ServeHTTP(w, r)
	})
}

// guard refuses API requests without the right token, and those that a browser sends for a page of another site. If no
// token is configured, all programs on this machine can use the API.
func (h *handler) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case fromOtherSite(r):
			h.deny(w, r, failure(api.KindForbidden, "refused: the request comes from a page of another site"))
		case !h.authorized(r):
			w.Header().Set("WWW-Authenticate", "Bearer")
			h.deny(w, r, failure(api.KindUnauthorized, "the token is missing or wrong"))
		default:
			next.ServeHTTP(w, r)
		}
	})
}

// authorized reports whether a request contains the token of the server, or the server requires none. It compares the
// tokens in constant time. Otherwise, an attacker could guess the token from the response times, one character after
// another.
func (h *handler) authorized(r *http.Request) bool {
	if h.Token == "" {
		return true
	}
	given, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	return ok && hmac.Equal([]byte(given), []byte(h.Token))
}

// deny answers a request with an error. It logs denied changes, but only one a minute for each client and reason,
// because a client can repeat them as fast as it likes.
func (h *handler) deny(w http.ResponseWriter, r *http.Request, why *api.Error) {
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	if r.Method != http.MethodGet && r.Method != http.MethodHead && h.denied.Allow(host+" "+string(why.Kind)) {
		h.audit.Info("change denied", "who", r.RemoteAddr, "call", r.Method+" "+r.URL.EscapedPath(), "result", string(why.Kind), "error", why.Message)
	}
	fail(w, why)
}

// changeHandler serves an API call that changes something. It writes a line with the client, the call and the result to
// the audit log.
func (h *handler) changeHandler(what string, do call) http.Handler {
	return h.changeWithin(h.Timeout, what, do)
}

// changeWithin serves an API call that changes something, with its own time limit. The call continues if the client
// disconnects. Otherwise the audit log could not say whether the change was made.
func (h *handler) changeWithin(limit time.Duration, what string, do call) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r, noted := withNotes(r.WithContext(h.withClient(context.WithoutCancel(r.Context()), r)))
		answer, err := h.run(w, r, limit, do)
		h.auditLine(what, r, append(*noted, h.resultOf(r.Context(), answer, err)...))
		respond(w, answer, err)
	})
}

// withClient returns a copy of ctx that also contains the address and the name of the program that asks for a change.
func (h *handler) withClient(ctx context.Context, r *http.Request) context.Context {
	return h.Changing(ctx, r.RemoteAddr, r.UserAgent())
}

func (h *handler) auditLine(what string, r *http.Request, more []any) {
	h.audit.Info(what, append(append([]any{"who", r.RemoteAddr}, targetFields(r)...), more...)...)
}

// resultOf returns the result of a change as fields for the audit log. The field "index" is the applied Raft log index
// of this peer after the change.
func (h *handler) resultOf(ctx context.Context, answer any, err error) []any {
	if err != nil {
		known := asError(err)
		return []any{"result", string(known.Kind), "error", known.Message}
	}
	result := []any{"result", "done"}
	switch done := answer.(type) {
	case api.CountBody:
		result = []any{"topics", done.Count, "result", "done"}
	case membership.Change:
		result = []any{"member", done.Member, "voters", done.VotersAfter, "result", done.Outcome}
	case api.RestoredTopics:
		result = []any{"topics", done.Created, "left", done.Left, "result", "done"}
	case api.Restored:
		result = []any{"addresses", done.Addresses, "result", "done"}
	}
	if status, err := h.Cluster.Status(ctx); err == nil {
		result = append(result, "index", status.AppliedIndex)
	}
	return result
}

// notesKey is the context key for the fields that an API call adds to its line in the audit log.
type notesKey struct{}

func withNotes(r *http.Request) (*http.Request, *[]any) {
	noted := new([]any)
	return r.WithContext(context.WithValue(r.Context(), notesKey{}, noted)), noted
}

// addAuditFields adds fields to the audit log line of a request.
func addAuditFields(r *http.Request, fields ...any) {
	if noted, ok := r.Context().Value(notesKey{}).(*[]any); ok {
		*noted = append(*noted, fields...)
	}
}

// targetFields returns the names in the URL of a request, such as the topic, as fields for the audit log.
func targetFields(r *http.Request) []any {
	var fields []any
	for _, part := range []struct{ value, logged string }{
		{r.PathValue("ns"), "namespace"}, {r.PathValue("view"), "view"}, {r.PathValue("key"), "key"}, {r.PathValue("topic"), "topic"},
		{r.PathValue("name"), "broker"}, {r.PathValue("address"), "address"}, {r.URL.Query().Get("broker"), "broker"}, {r.PathValue("id"), "id"}, {strings.Join(r.URL.Query()["id"], ","), "id"}, {r.URL.Query().Get("cluster"), "cluster"}, {r.URL.Query().Get("force"), "force"},
	} {
		if part.value != "" {
			fields = append(fields, part.logged, part.value)
		}
	}
	return fields
}
