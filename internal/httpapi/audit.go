package httpapi

import (
	"context"
	"net/http"
	"strings"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/util/clientwait"
)

// changeHandler serves an API call that changes something. It writes a line with the client, the call and the result to
// the audit log.
func (c *callRunner) changeHandler(what string, do callFunc) http.Handler {
	return c.changeWithin(c.Timeout, what, do)
}

// changeWithin serves an API call that changes something, with its own time limit.
func (c *callRunner) changeWithin(limit time.Duration, what string, do callFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r, noted := withNotes(r.WithContext(withClient(whileConnected(r), r)))
		response, err := c.run(w, r, limit, unlessAbandoned(do))
		c.auditLine(what, r, append(*noted, c.resultOf(r.Context(), response, err)...))
		respond(w, response, err)
	})
}

// withClient returns a copy of ctx that also contains the address and the name of the program that asks for a change.
func withClient(ctx context.Context, r *http.Request) context.Context {
	return store.WithClient(ctx, r.RemoteAddr, r.UserAgent())
}

func (c *callRunner) auditLine(what string, r *http.Request, more []any) {
	if !clientwait.Is(r.Context()) {
		more = append(more, "disconnected", true)
	}
	c.audit.Info(what, append(append([]any{"who", r.RemoteAddr}, targetFields(r)...), more...)...)
}

// resultOf returns the result of a change as fields for the audit log. The field "index" is the applied Raft log index
// of this peer after the change.
func (c *callRunner) resultOf(ctx context.Context, response any, err error) []any {
	if err != nil {
		known := asError(err)
		if known.Kind == api.KindNoLeader && !clientwait.Is(ctx) {
			return []any{"result", "abandoned", "error", known.Message}
		}
		return []any{"result", string(known.Kind), "error", known.Message}
	}
	result := []any{"result", "done"}
	switch done := response.(type) {
	case api.CountBody:
		result = []any{"topics", done.Count, "result", "done"}
	case api.Change:
		result = []any{"member", done.Member, "voters", done.VotersAfter, "result", done.Outcome}
	case api.RestoredTopics:
		result = []any{"topics", done.Created, "left", done.Left, "result", "done"}
	case api.Restored:
		result = []any{"addresses", done.Addresses, "result", "done"}
	}
	return append(result, "index", c.peerStatus().AppliedIndex)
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
