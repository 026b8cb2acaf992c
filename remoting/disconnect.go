package remoting

import "time"

// Disconnect closes a connection if its last request lies between these two times in the past. Clients ask for all their
// routes in a row, every 30 s. Such a client has finished, and will not ask again soon.
const (
	quietMin = 500 * time.Millisecond
	quietMax = 10 * time.Second
)

// busyRounds is how many calls of Disconnect in a row a client may be found asking. It then counts as one that never pauses.
const busyRounds = 3

// Disconnect closes the connections for which choose returns true, and whose clients have just finished asking. It
// returns their number. Their last event is Stopped.
//
// A request that is on its way when its connection ends is lost. Therefore Disconnect leaves out clients that are asking, and
// those whose next request may be due. Callers must repeat it every few seconds to reach all clients.
func (s *Server) Disconnect(choose func(*Conn) bool) (closed int) {
	for _, c := range s.openConns() {
		if c.IsOpen() && c.hasRequested.Load() && c.mayBeSentOn() && choose(c) {
			c.closeWhenIdle()
			closed++
		}
	}
	return closed
}

// mayBeSentOn reports whether the client has got all its answers a short time ago, or never pauses.
func (c *Conn) mayBeSentOn() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	quiet := time.Since(c.Active())
	if c.dispatcher.running > 0 || quiet < quietMin {
		c.foundBusy++
		return c.foundBusy >= busyRounds
	}
	c.foundBusy = 0
	return quiet <= quietMax
}

// DisconnectAll closes each connection as soon as its pending requests have their responses.
func (s *Server) DisconnectAll() {
	for _, c := range s.openConns() {
		c.closeWhenIdle()
	}
}
