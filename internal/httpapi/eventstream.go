package httpapi

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/util/jsonout"
)

const (
	streamTimeout = 30 * time.Second // time limit for sending one message; a subscriber that reads more slowly is disconnected
	streamBatch   = 100              // maximum number of events in one message; more are possible only if one log entry has caused them
	maxBacklogs   = 8                // maximum number of subscribers that receive events of the past at the same time; each can need 10 MB of memory for them
)

// eventServer serves the event history, as a list or as a stream.
type eventServer struct {
	*callRunner
	catchUp func(context.Context) error      // waits until this peer has the newest events, if there is a leader
	history func(api.EventFilter) api.Events // returns events without waiting

	subscribers subscribers
	backlogs    chan struct{} // one element for each subscriber that is receiving past events
	newest      sharedMessage // the latest message, which all subscribers share
}

func newEventServer(c *callRunner, p *Peer) *eventServer {
	return &eventServer{
		callRunner:  c,
		catchUp:     p.Service.Update,
		history:     p.events,
		subscribers: subscribers{changed: p.Tables.Changed},
		backlogs:    make(chan struct{}, maxBacklogs),
	}
}

// wantsStream reports whether the client asks for a stream of server-sent events.
func wantsStream(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept"), api.EventStream)
}

// streamEvents sends the events that the request selects: first those that the history already contains, and then
// each new one, until the client disconnects or this peer stops. Each message has an id. If the client sends this id
// in the query parameter "after", it can continue after this message, at this or any other peer.
//
// The server reads more events from the history only when the client has received the previous ones. If the history
// no longer contains the next events, the client gets a message in which the field "reset" is true.
func (e *eventServer) streamEvents(w http.ResponseWriter, r *http.Request) {
	if last := r.Header.Get("Last-Event-ID"); last != "" { // browsers send this header when they connect again
		query := r.URL.Query()
		query.Set("after", last)
		r.URL.RawQuery = query.Encode()
	}
	ctx, release, err := KeepOpen(r) // check the limit before reading any data: when a peer stops, all its subscribers connect to the other peers at the same time
	if err != nil {
		fail(w, asError(err))
		return
	}
	defer release()
	filter, err := filterOf(r.URL.Query())
	if err == nil {
		_, err = e.read(w, r, func(r *http.Request) (any, error) { return nil, e.catchUp(r.Context()) })
	}
	if err != nil {
		fail(w, asError(err))
		return
	}
	out := &partialResponse{ResponseWriter: w}
	e.subscribe(ctx, newStream(out), filter)
	if !out.hasBegun {
		fail(w, failure(api.KindBusy, "no events were sent: the client has closed the connection, or this peer is stopping"))
	}
}

// subscribe sends events until ctx ends or the client is gone.
func (e *eventServer) subscribe(ctx context.Context, out *eventWriter, filter api.EventFilter) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var last api.Events // what the client has got last, without the list of events
	sent := func(events api.Events, ok bool) {
		if !ok {
			cancel()
		}
		filter.Limit, filter.Cluster, filter.After = 0, events.Cluster, events.Index
		last, last.Events = events, nil // do not keep a long list while waiting
	}
	s := &subscriber{send: func() {
		if ctx.Err() == nil { // otherwise, the backlog may not have been sent
			sent(e.sendNew(out, e.subscribers.changed(), filter))
		}
	}}
	s.mu.Lock()
	defer e.subscribers.add(s)() // subscribe before the old events are read, so that no change is missed
	sent(e.sendBacklog(ctx, out, filter))
	s.mu.Unlock()
	s.sendNew()
	for ctx.Err() == nil {
		select {
		case <-time.After(api.StreamPause):
			s.mu.Lock()
			sent(last, out.sendPosition(last))
			s.mu.Unlock()
			s.sendNew() // events that were logged while the position was sent
		case <-ctx.Done():
		}
	}
	s.mu.Lock() // never unlock s.mu again, because nobody may write to the client after the request has ended
}

// sendBacklog sends the events that the history already contains. It returns false if the client is gone.
func (e *eventServer) sendBacklog(ctx context.Context, out *eventWriter, filter api.EventFilter) (api.Events, bool) {
	select {
	case e.backlogs <- struct{}{}:
	case <-ctx.Done():
		return api.Events{}, false
	}
	defer func() { <-e.backlogs }()
	events := e.history(filter)
	return events, out.send(events)
}

// eventWriter writes server-sent events.
type eventWriter struct {
	w       http.ResponseWriter
	control *http.ResponseController
}

func newStream(w http.ResponseWriter) *eventWriter {
	s := &eventWriter{w: w, control: http.NewResponseController(w)}
	_ = s.control.SetReadDeadline(time.Time{}) // the server would otherwise end the request after its timeout
	w.Header().Set("Content-Type", api.EventStream)
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Accel-Buffering", "no") // asks proxies to pass each event on immediately
	return s
}

// send writes events in messages of limited size. It returns false if the client is gone.
func (s *eventWriter) send(events api.Events) bool {
	for {
		part, rest := split(events)
		if !s.write(func(w io.Writer) error { return writeMessage(w, part) }) {
			return false
		}
		if len(rest.Events) == 0 {
			return true
		}
		events = rest
	}
}

// sendPosition writes a message without events. It only contains the id with which the client can continue later. The
// server regularly sends such messages to find out whether the client is still there.
func (s *eventWriter) sendPosition(events api.Events) bool {
	return s.write(func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "id: %s\n\n", events.Position())
		return err
	})
}

// write sends a message to the client. It returns false if the client is gone.
func (s *eventWriter) write(message func(io.Writer) error) bool {
	_ = s.control.SetWriteDeadline(time.Now().Add(streamTimeout))
	return message(s.w) == nil && s.control.Flush() == nil
}

// writeMessage writes all events in e as a single message in the format of server-sent events.
func writeMessage(w io.Writer, e api.Events) error {
	_, _ = fmt.Fprintf(w, "id: %s\ndata: ", e.Position()) // ignore the error, because the next write returns it again
	err := jsonout.Write(w, e)
	if err == nil {
		_, err = io.WriteString(w, "\n")
	}
	return err
}

// split divides the events into those for the next message and the rest. All events of one Raft log entry stay in the
// same message. A client that connects again continues after the log index of its last message, and would otherwise
// miss the remaining events of this entry.
func split(e api.Events) (first, rest api.Events) {
	at := min(len(e.Events), streamBatch)
	for at > 0 && at < len(e.Events) && e.Events[at].Index == e.Events[at-1].Index {
		at++
	}
	first, rest = e, e
	first.Events, rest.Events = e.Events[:at], e.Events[at:]
	if len(rest.Events) > 0 {
		first.Index = e.Events[at-1].Index
	}
	return first, rest
}

// readOrStream answers with a list of events, or with a stream if the client accepts one.
func (e *eventServer) readOrStream() http.Handler {
	list := e.readHandler(e.events)
	longList := e.fewAtATime(list)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if wantsStream(r) {
			e.streamEvents(w, r)
			return
		}
		if filter, err := filterOf(r.URL.Query()); err == nil && (filter.Limit == 0 || filter.Limit > streamBatch) {
			longList.ServeHTTP(w, r)
			return
		}
		list.ServeHTTP(w, r)
	})
}
