package store

import (
	"context"

	"namesrv/fsm/history"
	"namesrv/internal/util/clientwait"
)

// Request is what the store needs to know about the client request that it serves. Every field is optional.
//
// Only the code that accepts a request and the store use it. It therefore travels past the handlers in the context:
// [WithRequest] attaches it, and it does not change afterwards.
type Request struct {
	// Cause identifies the client of a write, for the history of changes.
	Cause func() history.Cause
	// Recheck is set if the request was authorized under an access policy that may be stale. Before each write to the
	// Raft log, the store brings the tables up to date, and refuses the write if Recheck returns false.
	Recheck func() bool
	// IsWanted reports whether the client still waits. Once it returns false, writes are neither started nor retried.
	// The Raft cluster checks it through package clientwait, where later steps of the request can override it.
	IsWanted func() bool
	// OnUnconfirmed is the only output. The store calls it when no quorum has confirmed the result: a read used tables
	// that may be stale, or a write went only to the overlay. It may be called repeatedly, and from any goroutine.
	OnUnconfirmed func()
}

// WithRequest returns a context for the reads and writes of a request.
func WithRequest(ctx context.Context, r Request) context.Context {
	if r.IsWanted != nil {
		ctx = clientwait.While(ctx, r.IsWanted)
	}
	return &requestContext{ctx, r}
}

// WithUnconfirmed returns a context whose request has notify as its [Request.OnUnconfirmed].
func WithUnconfirmed(ctx context.Context, notify func()) context.Context {
	r := requestOf(ctx)
	r.OnUnconfirmed = notify
	return &requestContext{ctx, r}
}

// requestContext replaces context.WithValue, which would need a second allocation for each request.
type requestContext struct {
	context.Context
	request Request
}

type requestKey struct{}

func (c *requestContext) Value(key any) any {
	if key == (requestKey{}) {
		return &c.request
	}
	return c.Context.Value(key)
}

// requestOf returns a copy of the request of ctx. Background work has none, and gets the zero Request.
func requestOf(ctx context.Context) Request {
	if r, ok := ctx.Value(requestKey{}).(*Request); ok {
		return *r
	}
	return Request{}
}

func (r Request) markUnconfirmed() {
	if r.OnUnconfirmed != nil {
		r.OnUnconfirmed()
	}
}
