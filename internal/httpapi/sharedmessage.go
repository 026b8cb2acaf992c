package httpapi

import (
	"bytes"
	"io"
	"sync"

	"namesrv/admin/api"
)

// sharedMessage is a message with new events that the server encodes once and then sends to many subscribers, because
// most of them wait for the same events.
type sharedMessage struct {
	mu      sync.Mutex // guards the fields below
	changed <-chan struct{}
	filter  api.EventFilter
	encoded func() (api.Events, []byte)
}

// sendNew sends the new events that the filter selects to one client. It returns false if the client is gone. The given
// channel must be the latest result of subscribers.changed. As long as this result is the same, all clients with the same
// filter get the same encoded message.
func (e *eventServer) sendNew(out *eventWriter, changed <-chan struct{}, filter api.EventFilter) (api.Events, bool) {
	m := &e.newest
	m.mu.Lock()
	if m.changed != changed || m.filter != filter {
		m.changed, m.filter = changed, filter
		m.encoded = sync.OnceValues(func() (api.Events, []byte) { return encodeMessage(e.history(filter)) })
	}
	encoded := m.encoded
	m.mu.Unlock()
	events, message := encoded()
	switch {
	case message != nil:
		return events, out.write(func(w io.Writer) error { _, err := w.Write(message); return err })
	case len(events.Events) > 0:
		return events, out.send(events)
	}
	return events, true
}

// encodeMessage encodes the events as one message for subscribers. The message is nil if there is nothing to send, or
// if there are too many events for one message.
func encodeMessage(events api.Events) (api.Events, []byte) {
	if !events.Reset && len(events.Events) == 0 || len(events.Events) > streamBatch {
		return events, nil
	}
	var message bytes.Buffer
	_ = writeMessage(&message, events) // writing to a buffer cannot fail
	events.Events = nil
	return events, message.Bytes()
}
