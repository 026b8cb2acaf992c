package answer

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"namesrv/internal/awake"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// Time limits for requests. A request that takes longer is answered with an error. Brokers and tools wait 3 s for most
// answers. For a registration, brokers before 5.0 wait 6 s and later ones 24 s. The error must arrive earlier, because
// a broker that gets no answer in time closes the connection.
const (
	RequestLimit         = 2500 * time.Millisecond
	OldRegistrationLimit = 5 * time.Second
	RegistrationLimit    = 20 * time.Second
)

// backlogTime is how long this peer refuses requests after its process was paused. The requests that it reads in this
// time may have arrived during the pause.
const backlogTime = time.Second

const remarkGoAway = "please go away"

// Admission refuses requests that have waited too long, and limits the time for all others. When the server is about to
// stop, it answers with the response code GO_AWAY.
type Admission struct {
	Clock   *awake.Clock // detects pauses of this process
	Leaving atomic.Bool  // set by Service.Leave when the server is about to stop
}

// IsLate reports whether this process was paused for longer than limit, and the pause has only just ended. A request
// that the process reads now may have waited during the pause. Its sender has probably given up, and may have sent a
// newer request to another peer.
func (a *Admission) IsLate(limit time.Duration) bool {
	pause, ago := a.Clock.LastPause()
	return pause > limit && ago < backlogTime
}

// WithTimeLimit returns a handler that runs h for at most the given time, and refuses requests that this process has
// read too late because it was paused.
func (a *Admission) WithTimeLimit(limit time.Duration, h remoting.Handler) remoting.Handler {
	return func(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
		if a.IsLate(limit) {
			return RefusalFor(req, Failure(RemarkStale))
		}
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		return h(ctx, c, req)
	}
}

// sendsAway reports whether the answer to a request is GO_AWAY, which makes the client connect to another server.
// Clients up to 5.3.1 do not know this response code, so they get a normal answer.
func (a *Admission) sendsAway(req *protocol.Command) bool {
	return a.Leaving.Load() && req.Version > protocol.V5_3_1
}

// OrGoAway wraps a processor so that it answers with GO_AWAY when the server is about to stop.
func (a *Admission) OrGoAway(p remoting.Processor) remoting.Processor {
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

// ErrBusy means that the time limit of a request has passed while it waited for other large requests.
var ErrBusy = errors.New("other large requests are being worked on: try again")

// Acquire waits for n units of a semaphore, in the order of arrival. It returns ErrBusy if ctx ends first.
func Acquire(ctx context.Context, s *semaphore.Weighted, n int64) error {
	if s.Acquire(ctx, n) != nil {
		return ErrBusy
	}
	return nil
}
