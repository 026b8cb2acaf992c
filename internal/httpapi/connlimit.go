package httpapi

import (
	"context"
	"net"
	"net/http"
	"sync"

	"namesrv/admin/api"
)

// connLimit limits the connections and the concurrent requests of the HTTP port. If there are too many connections,
// it closes the oldest one that has no request in progress. Therefore idle connections and incomplete requests cannot
// block a health check, and a long download is not interrupted. If too many requests are in progress, the server
// refuses new ones, except for health checks and subscriptions to events.
type connLimit struct {
	max     int             // maximum number of requests in progress, except for health checks
	running context.Context // ends when the server stops

	mu      sync.Mutex // guards the fields below
	last    uint64     // sequence number of the newest connection
	conns   map[net.Conn]*trackedConn
	calls   int // number of requests in progress on all connections
	streams int // number of requests that stay open until the client disconnects; they do not count towards max
}

// spareConns is the number of connections that remain for health checks when clients that read slowly use all others.
// If a health check got no connection, Kubernetes would restart the peer.
const spareConns = 16

// maxStreams is the maximum number of requests that stay open until the client disconnects, such as subscriptions to
// events. Each takes about 30 kB of memory.
const maxStreams = 1100

// KeepOpen must be called for a request that stays open until the client disconnects. Such requests have a limit of
// their own. Otherwise, they would soon use up the limit for all other requests.
//
// The returned context ends when the client disconnects or the server stops. The caller must call release when the
// request ends.
func KeepOpen(r *http.Request) (ctx context.Context, release func(), err error) {
	ctx, cancel := context.WithCancel(whileSending(r))
	conn, ok := ctx.Value(connKey{}).(*trackedConn)
	if !ok { // there is no connection limit, because this HTTP server was not created by NewServer
		return ctx, cancel, nil
	}
	l := conn.limit
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.streams == maxStreams {
		cancel()
		return nil, nil, failure(api.KindBusy, "this peer has reached its limit of %d subscribers: try another peer",
			maxStreams)
	}
	l.streams++
	forget := context.AfterFunc(l.running, cancel)
	return ctx, func() {
		forget()
		cancel()
		l.mu.Lock()
		defer l.mu.Unlock()
		l.streams--
	}, nil
}

type trackedConn struct {
	limit  *connLimit
	socket net.Conn
	number uint64 // sequence number of the connection
	calls  int    // number of requests in progress on the connection
}

// connKey is the key under which the context of each request contains its *trackedConn.
type connKey struct{}

// apply installs the connection limit in an HTTP server.
func (l *connLimit) apply(server *http.Server) {
	next := server.Handler
	running, stop := context.WithCancel(context.Background())
	l.running = running
	server.RegisterOnShutdown(stop)
	server.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		at, out := l.enter(conn)
		if out != nil {
			closeNow(out)
		}
		return context.WithValue(ctx, connKey{}, at)
	}
	server.ConnState = func(conn net.Conn, state http.ConnState) {
		if state == http.StateClosed || state == http.StateHijacked {
			l.leave(conn)
		}
	}
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		isFull := l.countRequest(r, 1)
		defer l.countRequest(r, -1)
		if isFull {
			w.Header().Set("Connection", "close")                        // a client that does not read must not keep the connection
			isSubscriber := r.URL.Path == "/v1/events" && wantsStream(r) // KeepOpen has a limit for subscribers
			if r.URL.Path != "/livez" && r.URL.Path != "/readyz" && !isSubscriber {
				fail(w, failure(api.KindBusy, "this peer has too many requests in progress: try again, or use another peer"))
				return
			}
		}
		next.ServeHTTP(w, r)
	})
}

// countRequest must be called with 1 when a request begins, and with -1 when it ends. isFull means that too many
// requests are in progress.
func (l *connLimit) countRequest(r *http.Request, change int) (isFull bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	conn := r.Context().Value(connKey{}).(*trackedConn)
	conn.calls += change
	l.calls += change
	return l.calls-l.streams > l.max
}

// enter registers a new connection. If there are too many connections now, the second result is the oldest one without
// a request in progress, and the caller must close it. This can be the new connection itself.
func (l *connLimit) enter(conn net.Conn) (at *trackedConn, out net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last++
	at = &trackedConn{limit: l, socket: conn, number: l.last}
	l.conns[conn] = at
	if len(l.conns) <= maxStreams+l.max+spareConns {
		return at, nil
	}
	for c, other := range l.conns {
		if other.calls == 0 && (out == nil || other.number < l.conns[out].number) {
			out = c
		}
	}
	delete(l.conns, out)
	return at, out
}

func (l *connLimit) leave(conn net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.conns, conn)
}

// closeNow closes a connection without waiting. For TLS it closes the TCP socket directly, because closing the TLS
// connection could block.
func closeNow(conn net.Conn) {
	if secured, ok := conn.(interface{ NetConn() net.Conn }); ok {
		conn = secured.NetConn()
	}
	_ = conn.Close() // package net/http notices the closed connection and calls ConnState
}
