package remoting

import (
	"context"
	"slices"
	"time"
)

const (
	// quietTime is how long a connection must have been unused for Disconnect to close it. Clients ask for all their
	// routes in a row, so a client that has paused for this long has most likely finished.
	quietTime = 250 * time.Millisecond
	// quietLimit is how long Disconnect waits for such a pause.
	quietLimit = 5 * time.Second
)

// Disconnect closes the connections that have sent a request and for which choose returns true. It returns their number.
// Their last event is Stopped.
//
// A request that is on its way when its connection ends is lost. Therefore Disconnect waits until a client pauses, but
// for at most five seconds. Requests that the server has read are always answered. If ctx ends, the remaining
// connections stay open.
func (s *Server) Disconnect(ctx context.Context, choose func(*Conn) bool) (closed int) {
	conns := slices.DeleteFunc(s.openConns(), func(c *Conn) bool { return !c.asked.Load() })
	for end := s.now() + quietLimit; ; {
		conns = slices.DeleteFunc(conns, func(c *Conn) bool {
			if !c.IsOpen() || !choose(c) {
				return true
			}
			if s.now() < end && !c.isQuiet() {
				return false
			}
			c.drain()
			closed++
			return true
		})
		if len(conns) == 0 {
			return closed
		}
		select {
		case <-time.After(quietTime / 2):
		case <-ctx.Done():
			return closed
		}
	}
}

// isQuiet reports whether the client has all its answers, and has sent nothing for quietTime.
func (c *Conn) isQuiet() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.dispatcher.running == 0 && time.Since(c.Active()) >= quietTime
}
