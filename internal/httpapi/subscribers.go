package httpapi

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	restFactor = 19                   // after each round of messages to all subscribers, the server pauses for this many times the duration of the round
	slowWrite  = 5 * time.Millisecond // time without progress after which another goroutine continues with the remaining subscribers
)

// subscribers are the clients that wait for new events on an open HTTP request. One goroutine sends the events to all
// of them, one after the other. With a goroutine for each subscriber, hundreds of goroutines would run after each
// change, and delay the registrations of brokers.
type subscribers struct {
	changed func() <-chan struct{} // the method History.Changed

	mu   sync.Mutex    // guards the fields below
	list []*subscriber // oldest subscriber first
	stop func()        // ends the goroutine that sends messages
}

// subscriber is one client.
type subscriber struct {
	send     func()      // sends all new events; the caller holds mu
	isBehind atomic.Bool // whether there may be events that the client has not got yet
	mu       sync.Mutex  // locked while a message is written
}

// sendNew sends all new events to the client. If another goroutine is already doing this, that goroutine also sends the
// newest events, and sendNew returns immediately.
func (s *subscriber) sendNew() {
	s.isBehind.Store(true)
	for s.isBehind.Load() && s.mu.TryLock() {
		s.isBehind.Store(false)
		s.send()
		s.mu.Unlock()
	}
}

// add adds a subscriber, which gets all events that happen from now on. The caller must call the returned function when
// the client disconnects.
func (l *subscribers) add(s *subscriber) (remove func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.list = append(l.list, s); len(l.list) == 1 {
		ctx, cancel := context.WithCancel(context.Background())
		l.stop = cancel
		go l.run(ctx)
	}
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.list = slices.DeleteFunc(l.list, func(other *subscriber) bool { return other == s })
		if len(l.list) == 0 {
			l.stop()
		}
	}
}

// run sends all new events to the subscribers until ctx ends. It pauses after each round of messages, so that it uses
// at most 5 % of one processor core. The next round contains all events that happened during the pause.
func (l *subscribers) run(ctx context.Context) {
	for ctx.Err() == nil {
		changed := l.changed()
		l.mu.Lock()
		list := slices.Clone(l.list)
		l.mu.Unlock()
		start := time.Now()
		sendAll(list)
		time.Sleep(restFactor * time.Since(start))
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// sendAll sends new events to all subscribers. If one of them does not read its message, another goroutine starts and
// sends the events to the next subscribers.
func sendAll(list []*subscriber) {
	var next atomic.Int64
	finished, finish := context.WithCancel(context.Background())
	work := func() {
		for i := next.Add(1) - 1; i < int64(len(list)); i = next.Add(1) - 1 {
			list[i].sendNew()
		}
		finish()
	}
	go work()
	for before := int64(0); ; {
		select {
		case <-finished.Done():
			return
		case <-time.After(slowWrite):
		}
		now := next.Load()
		if now == before {
			go work()
		}
		before = now
	}
}
