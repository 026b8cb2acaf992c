package httpapi

import (
	"context"
	"net/http"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/util/clientwait"
	"namesrv/internal/util/socket"
)

// halfCloseGrace is how long after its request a client is assumed to wait, although it has closed its sending side.
// socat and nc do that at the end of their input, and only timing tells them from a client that has given up. By
// default, socat waits this long for the response.
const halfCloseGrace = 500 * time.Millisecond

// sendingKey is the context key for the result of whileSending.
type sendingKey struct{}

// toleratingHalfClose keeps a request's context alive if the client closes its sending side within halfCloseGrace.
func toleratingHalfClose(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sending := r.Context()
		ctx, cancel := context.WithCancel(context.WithValue(context.WithoutCancel(sending), sendingKey{}, sending))
		defer cancel()
		stop := context.AfterFunc(sending, func() {
			if !isInGrace(r) {
				cancel()
			}
		})
		defer stop()
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// whileSending returns the context that net/http gave the request, which ends with either kind of close.
func whileSending(r *http.Request) context.Context {
	if ctx, ok := r.Context().Value(sendingKey{}).(context.Context); ok {
		return ctx
	}
	return r.Context()
}

func isInGrace(r *http.Request) bool {
	conn, isTracked := r.Context().Value(connKey{}).(*trackedConn)
	if !isTracked || r.ProtoMajor > 1 { // HTTP/2 cancels requests explicitly
		return false
	}
	age, ok := socket.RequestAge(conn.socket)
	return ok && age < halfCloseGrace
}

// whileConnected returns the context for a write. Once the client has disconnected and halfCloseGrace is over, the
// write is neither started nor retried. One that the leader already has continues, so that the audit log can say what
// became of it.
func whileConnected(r *http.Request) context.Context {
	sending := whileSending(r)
	conn, isTracked := sending.Value(connKey{}).(*trackedConn)
	return clientwait.While(context.WithoutCancel(r.Context()), func() bool {
		// A paused peer reads the request when it resumes, and net/http notices the disconnect only afterwards.
		isOpen := sending.Err() == nil && (!isTracked || socket.IsEstablished(conn.socket))
		return isOpen || isInGrace(r)
	})
}

// clientClosed returns the error for an abandoned request. A client that has closed only its sending side receives it.
func clientClosed(kind api.Kind, outcome string) *api.Error {
	return failure(kind, "%s, because its client had closed the connection: "+
		"keep both directions open until the response arrives", outcome)
}

// unlessAbandoned does not start a call whose client has already disconnected.
func unlessAbandoned(do callFunc) callFunc {
	return func(r *http.Request) (any, error) {
		if !clientwait.Is(r.Context()) {
			return nil, clientClosed(api.KindNoLeader, "the write was not started")
		}
		return do(r)
	}
}
