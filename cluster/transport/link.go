package transport

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"
)

// maxWait is how long a request without a deadline may take.
const maxWait = 30 * time.Second

// link is a connection over which this peer sends requests to another peer. Many requests can use it at the same time.
type link struct {
	conn   net.Conn
	limits timeouts
	clock  time.Duration // time of the receiver's clock when the connection was opened
	dialed time.Time
	writer *frameWriter

	mu           sync.Mutex // this mutex guards the fields below
	lastID       uint64
	pending      map[uint64]chan Response // response channels of waiting calls, by request ID; a channel is closed if no response can arrive
	waitingSince time.Time                // since when this peer has waited for any response; zero = all requests have a response
	broken       error
}

func newLink(c net.Conn, clock time.Duration, l timeouts) *link {
	return &link{conn: c, limits: l, clock: clock, dialed: time.Now(), writer: newFrameWriter(c, l.write), pending: make(map[uint64]chan Response)}
}

// remoteDeadline converts the deadline of a context to the clock of the peer at the other end of the connection. Each
// request contains its deadline as a time on that clock.
func (l *link) remoteDeadline(ctx context.Context) (time.Duration, error) {
	end, ok := ctx.Deadline()
	if !ok {
		end = time.Now().Add(maxWait)
	}
	left := time.Until(end)
	if left <= 0 {
		return 0, context.DeadlineExceeded
	}
	return l.clock + time.Since(l.dialed) + left, nil
}

// call sends a request and waits for the response. The error wraps [ErrNotSent] if the other peer has certainly not
// received the request.
func (l *link) call(ctx context.Context, kind Kind, payload []byte) (Response, error) {
	if len(payload) > MaxPayload {
		return Response{}, fmt.Errorf("%w: payload too large (%d bytes)", ErrNotSent, len(payload))
	}
	id, ch, err := l.register()
	if err != nil {
		return Response{}, fmt.Errorf("%w: %w", ErrNotSent, err)
	}
	defer l.forget(id)
	if err := l.send(ctx, id, kind, payload); err != nil {
		return Response{}, err
	}
	select {
	case r, ok := <-ch:
		if !ok {
			return Response{}, l.broken
		}
		if r.Status == StatusLate && ctx.Err() == nil {
			l.closeWith(errors.New("the other peer's clock has jumped ahead since the handshake"))
		}
		return r, nil
	case <-ctx.Done():
		return Response{}, ctx.Err()
	}
}

func (l *link) register() (uint64, chan Response, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.broken == nil && !l.waitingSince.IsZero() && time.Since(l.waitingSince) > l.limits.silence {
		l.failLocked(fmt.Errorf("no response for %v", l.limits.silence))
	}
	if l.broken != nil {
		return 0, nil, l.broken
	}
	l.lastID++
	ch := make(chan Response, 1)
	l.pending[l.lastID] = ch
	if l.waitingSince.IsZero() {
		l.waitingSince = time.Now()
	}
	return l.lastID, ch, nil
}

func (l *link) forget(id uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.pending, id)
}

func (l *link) send(ctx context.Context, id uint64, kind Kind, payload []byte) error {
	deadline, err := l.remoteDeadline(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNotSent, err)
	}
	err = l.writer.write(ctx, kind, frame{id: id, kind: byte(kind), deadline: deadline, payload: payload})
	if err != nil && !errors.Is(err, ErrNotSent) {
		l.closeWith(err)
		return fmt.Errorf("%w: %w", ErrConnectionLost, err)
	}
	return err
}

// read receives responses and passes them to the calls that wait for them. When the connection
// ends, all waiting calls fail.
func (l *link) read() {
	r := bufio.NewReader(l.conn)
	for {
		f, err := readFrame(r, maxFrame)
		if err != nil {
			l.closeWith(err)
			return
		}
		l.mu.Lock()
		ch := l.pending[f.id]
		delete(l.pending, f.id)
		l.waitingSince = time.Time{}
		if len(l.pending) > 0 {
			l.waitingSince = time.Now()
		}
		l.mu.Unlock()
		if ch != nil {
			ch <- Response{Status: Status(f.kind), Payload: f.payload}
		}
	}
}

// closeWith closes the connection. All calls that are waiting for a response fail with err, and so do all later calls.
func (l *link) closeWith(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failLocked(err)
}

func (l *link) failLocked(err error) {
	l.conn.Close()
	if l.broken != nil {
		return
	}
	l.broken = fmt.Errorf("%w: %w", ErrConnectionLost, err)
	for id, ch := range l.pending {
		close(ch)
		delete(l.pending, id)
	}
}

func (l *link) isBroken() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.broken != nil
}

func (l *link) isIdle() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.pending) == 0
}
