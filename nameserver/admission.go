package nameserver

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"namesrv/internal/awake"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// Time limits for requests. A request that takes longer is answered with an error. Brokers and tools wait 3 s for most
// answers. For a registration, brokers before 5.0 wait 6 s and later ones 24 s. The error must arrive earlier, because
// a broker that gets no answer in time closes the connection.
const (
	requestLimit         = 2500 * time.Millisecond
	oldRegistrationLimit = 5 * time.Second
	registrationLimit    = 20 * time.Second
)

// backlogTime is how long this peer refuses requests after its process was paused. The requests that it reads in this
// time may have arrived during the pause.
const backlogTime = time.Second

const remarkGoAway = "please go away"

// admission refuses requests that have waited too long, and limits the time for all others. When the server is about to
// stop, it answers with the response code GO_AWAY.
type admission struct {
	clock   *awake.Clock // detects pauses of this process
	leaving atomic.Bool  // set by Service.Leave when the server is about to stop
}

// isLate reports whether this process was paused for longer than limit, and the pause has only just ended. A request
// that the process reads now may have waited during the pause. Its sender has probably given up, and may have sent a
// newer request to another peer.
func (a *admission) isLate(limit time.Duration) bool {
	pause, ago := a.clock.LastPause()
	return pause > limit && ago < backlogTime
}

// withTimeLimit returns a handler that runs h for at most the given time, and refuses requests that this process has
// read too late because it was paused.
func (a *admission) withTimeLimit(limit time.Duration, h remoting.Handler) remoting.Handler {
	return func(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
		if a.isLate(limit) {
			return refusalFor(req, failure(remarkStale))
		}
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		return h(ctx, c, req)
	}
}

// sendsAway reports whether the answer to a request is GO_AWAY, which makes the client connect to another server.
// Clients up to 5.3.1 do not know this response code, so they get a normal answer.
func (a *admission) sendsAway(req *protocol.Command) bool {
	return a.leaving.Load() && req.Version > protocol.V5_3_1
}

// orGoAway wraps a processor so that it answers with GO_AWAY when the server is about to stop.
func (a *admission) orGoAway(p remoting.Processor) remoting.Processor {
	handle, inline := p.Handle, p.Inline
	p.Handle = func(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
		if a.sendsAway(req) {
			return protocol.NewResponse(protocol.GoAway, remarkGoAway)
		}
		return handle(ctx, c, req)
	}
	if inline != nil {
		p.Inline = func(c *remoting.Conn, req *protocol.Command) (*protocol.Command, bool) {
			if a.sendsAway(req) {
				return nil, false
			}
			return inline(c, req)
		}
	}
	return p
}

// limiter limits how many requests do an expensive step at the same time, and how many wait for it. Its zero value has
// no limit.
type limiter struct {
	slots   chan struct{} // holds an element for each request that does the step
	waiting atomic.Int32  // number of requests that wait for a slot
	queue   int32         // how many requests may wait; 0 means maxWaiting
}

// maxWaiting is how many requests may usually wait for a limiter. Further ones are refused immediately, because each
// waiting request occupies a worker that other requests need.
const maxWaiting = 32

var errBusy = errors.New("other large requests are being worked on: try again")

func newLimiter(slots int) limiter { return limiter{slots: make(chan struct{}, slots)} }

func noRelease() {}

// acquire waits for a free slot. It returns errBusy if too many requests wait already, or if ctx ends.
func (l *limiter) acquire(ctx context.Context) (release func(), err error) {
	if l.slots == nil {
		return noRelease, nil
	}
	release = func() { <-l.slots }
	select {
	case l.slots <- struct{}{}:
		return release, nil
	default:
	}
	defer l.waiting.Add(-1)
	if l.waiting.Add(1) > cmp.Or(l.queue, maxWaiting) {
		return noRelease, errBusy
	}
	select {
	case l.slots <- struct{}{}:
		return release, nil
	case <-ctx.Done():
		return noRelease, errBusy
	}
}
