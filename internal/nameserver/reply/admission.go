package reply

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/semaphore"

	"namesrv/internal/util/pauseclock"
	"namesrv/internal/util/wait"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// Time limits for requests. A request that takes longer is answered with an error. Brokers and tools wait 3 s for most
// answers. For a registration, brokers before 5.0 wait 6 s and later ones 24 s. The error must arrive earlier, because
// a broker that gets no response in time closes the connection.
const (
	RequestLimit         = 2500 * time.Millisecond
	OldRegistrationLimit = 5 * time.Second
	RegistrationLimit    = 20 * time.Second
)

// backlogTime is how long this peer refuses requests after its process was paused. The requests that it reads in this
// time may have arrived during the pause.
const backlogTime = time.Second

// Admission recognizes requests that have waited too long.
type Admission struct {
	Clock *pauseclock.Clock // detects pauses of this process
}

// IsLate reports whether this process was paused for longer than limit, and the pause has only just ended. A request
// that the process reads now may have waited during the pause. Its sender has probably given up, and may have sent a
// newer request to another peer.
func (a *Admission) IsLate(limit time.Duration) bool {
	pause, ago := a.Clock.LastPause()
	return pause > limit && ago < backlogTime
}

// PingCode is a request that RocketMQ does not have. A broker responds "not supported" from its network thread.
const PingCode protocol.Code = 9876

// pingPoll gives a connection that the broker has closed the time to be reset by a ping.
const pingPoll = 100 * time.Millisecond

// IsAbandoned is like IsLate for a broker's registration, whose refusal would cost routes. A broker closes its connection
// when it stops waiting, so the request is still valid if the broker responds to a ping on that connection.
func (a *Admission) IsAbandoned(ctx context.Context, c *remoting.Conn, req *protocol.Command, limit time.Duration) bool {
	if !a.IsLate(limit) {
		return false
	}
	if req.OneWay() || !c.ClientIsThere() {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, backlogTime)
	defer cancel()
	for ping := c.Ping(PingCode); wait.Sleep(ctx, pingPoll); {
		if ping.HasResponse() {
			return !c.ClientIsThere()
		}
	}
	return true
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
