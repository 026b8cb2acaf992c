package remoting

import (
	"context"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"namesrv/remoting/protocol"
)

const codeQuery protocol.Code = 7007

// refreshes lets a test decide when a refresh of the data ends. Before each query, the server sends a function to this
// channel. The refresh ends when the test calls the function.
type refreshes chan func(current bool)

func (r refreshes) config() ServerConfig {
	response := func(text string) *protocol.Command { return protocol.NewResponse(protocol.Success, text) }
	return ServerConfig{
		IsUpToDate: func() bool { return false },
		Refresh:    func(done func(bool)) { r <- done },
		Processors: map[protocol.Code]Processor{
			codeInline: {Handle: echo, Inline: inlineEcho},
			codeQuery: {
				Query:  true,
				Inline: func(*Conn, *protocol.Command) (*protocol.Command, bool) { return response("current"), true },
				Handle: func(context.Context, *Conn, *protocol.Command) *protocol.Command { return response("from the pool") },
			},
		},
	}
}

// wantResponses fails the test unless the next answers belong to the given requests and have the given text. Their order does
// not matter.
func wantResponses(t *testing.T, p *peer, text string, opaques ...int32) {
	t.Helper()
	missing := map[int32]bool{}
	for _, o := range opaques {
		missing[o] = true
	}
	for range opaques {
		got := p.mustReceive()
		if got.Remark != text || !missing[got.Opaque] {
			t.Errorf("got %q for request %d, want %q for one of %v", got.Remark, got.Opaque, text, opaques)
		}
		delete(missing, got.Opaque)
	}
}

// TestQueriesWaitTogether promises that queries that arrive together cause only one refresh of the data, and that
// requests without Processor.Query do not wait for it. A query that arrives during a refresh waits for the next
// refresh, because the first one might miss the newest data.
func TestQueriesWaitTogether(t *testing.T) {
	started := make(refreshes, 10)
	p := dial(t, serve(t, newTestServer(started.config())))
	p.send(&protocol.Command{Code: codeQuery, Opaque: 1}, &protocol.Command{Code: codeQuery, Opaque: 2}, &protocol.Command{Code: codeInline, Opaque: 3})
	first := <-started
	wantResponses(t, p, "", 3)
	p.send(&protocol.Command{Code: codeQuery, Opaque: 4})
	second := <-started
	first(true)
	wantResponses(t, p, "current", 1, 2)
	p.send(&protocol.Command{Code: codeInline, Opaque: 5})
	wantResponses(t, p, "", 5) // the query that waits for the second refresh is not answered yet
	second(true)
	wantResponses(t, p, "current", 4)
	if len(started) > 0 {
		t.Errorf("%d refreshes too many", len(started))
	}
}

// TestQueriesWithoutCurrentData promises that, if the data cannot be refreshed, the server answers queries with the
// Handler of their processor, not with its Inline function.
func TestQueriesWithoutCurrentData(t *testing.T) {
	started := make(refreshes, 1)
	s := newTestServer(started.config())
	p := dial(t, serve(t, s))
	p.send(&protocol.Command{Code: codeQuery, Opaque: 1}, &protocol.Command{Code: codeQuery, Opaque: 2})
	(<-started)(false)
	wantResponses(t, p, "from the pool", 1, 2)
}

// TestCloseWaitsForQueries promises that Server.Close returns only after all queries that were waiting for current data
// are done.
func TestCloseWaitsForQueries(t *testing.T) {
	started := make(refreshes, 1)
	s := newTestServer(started.config())
	p := dial(t, serve(t, s))
	p.send(&protocol.Command{Code: codeQuery})
	done := <-started
	closed := make(chan struct{})
	go func() { s.Close(); close(closed) }()
	p.mustEnd()
	select {
	case <-closed:
		t.Error("the server is closed, but a query still waits")
	case <-time.After(50 * time.Millisecond):
	}
	done(true)
	<-closed
}

// TestQueriesOfClosedConnections promises that the server does not answer queries whose client has gone. Otherwise, clients could
// keep the server busy long after they have left.
func TestQueriesOfClosedConnections(t *testing.T) {
	started, ended := make(refreshes, 1), make(chan struct{}, 1)
	var responded atomic.Int32
	cfg := started.config()
	cfg.OnEvent = func(kind EventKind, _ *Conn) {
		if kind != Connected {
			ended <- struct{}{}
		}
	}
	query := cfg.Processors[codeQuery]
	query.Inline = func(*Conn, *protocol.Command) (*protocol.Command, bool) { responded.Add(1); return nil, true }
	cfg.Processors[codeQuery] = query
	s := newTestServer(cfg)
	p := dial(t, serve(t, s))
	p.send(&protocol.Command{Code: codeQuery, Opaque: 1}, &protocol.Command{Code: codeQuery, Opaque: 2})
	refreshed := <-started
	_ = p.nc.Close()
	<-ended
	refreshed(true)
	s.Close() // waits for all requests
	if n := responded.Load(); n > 0 {
		t.Errorf("%d queries of a closed connection were answered", n)
	}
}

// TestAnsweredQueriesAreFreed promises that an answered query does not stay in memory while a later query of the same
// read is blocked. The server reuses the request object, possibly for a frame of 16 MiB.
func TestAnsweredQueriesAreFreed(t *testing.T) {
	started, seen := make(refreshes, 1), make(chan weak.Pointer[protocol.Command], 3)
	cfg := started.config()
	query := cfg.Processors[codeQuery]
	query.Inline = func(_ *Conn, req *protocol.Command) (*protocol.Command, bool) {
		seen <- weak.Make(req)
		if req.Opaque == 2 {
			<-t.Context().Done()
		}
		return nil, true
	}
	cfg.Processors[codeQuery] = query
	p := dial(t, serve(t, newTestServer(cfg)))
	p.send(&protocol.Command{Code: codeQuery, Opaque: 1}, &protocol.Command{Code: codeQuery, Opaque: 2}, &protocol.Command{Code: codeQuery, Opaque: 3})
	(<-started)(true)
	first := <-seen
	eventually(t, "the answered query is freed", func() bool { runtime.GC(); return first.Value() == nil })
}

// TestQueriesBeforeBadFrameAreFreed promises that the queries which arrive together with a malformed frame do not stay
// in memory while another request keeps the closed connection alive. No limit counts these queries.
func TestQueriesBeforeBadFrameAreFreed(t *testing.T) {
	running, seen := make(chan struct{}), make(chan weak.Pointer[protocol.Command], 1)
	cfg := make(refreshes).config()
	cfg.Refresh = func(done func(bool)) { done(true) }
	cfg.Default.Handle = func(context.Context, *Conn, *protocol.Command) *protocol.Command {
		close(running)
		<-t.Context().Done()
		return nil
	}
	query := cfg.Processors[codeQuery]
	query.Arrived = func(_ *Conn, req *protocol.Command) { seen <- weak.Make(req) }
	cfg.Processors[codeQuery] = query
	p := dial(t, serve(t, newTestServer(cfg)))
	p.send(&protocol.Command{Code: codeEcho})
	<-running
	p.write(append(protocol.AppendFrame(nil, &protocol.Command{Code: codeQuery}), 0xff, 0, 0, 0))
	dropped := <-seen
	eventually(t, "the dropped query is freed", func() bool { runtime.GC(); return dropped.Value() == nil })
}

// TestOneGoroutineAnswersAConnection promises that many reads of one connection do not get a goroutine each.
func TestOneGoroutineAnswersAConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := Processor{Inline: func(*Conn, *protocol.Command) (*protocol.Command, bool) {
			time.Sleep(time.Millisecond)
			return nil, true
		}}
		s := newTestServer(ServerConfig{Default: Processor{Handle: echo}})
		defer s.Close()
		c := newTestConn(t, s, "10.0.0.1")
		for range 100 {
			q := &queryBatch{conn: c}
			q.add(job{proc: &slow, req: &protocol.Command{Flag: protocol.FlagOneWay}})
			c.dispatcher.admit(len(q.jobs), q.size)
			q.refreshed(true)
		}
		synctest.Wait()
		if n := s.writers.Busy(); n != 1 {
			t.Errorf("%d goroutines answer the queries", n)
		}
		c.dispatcher.awaitAll()
	})
}
