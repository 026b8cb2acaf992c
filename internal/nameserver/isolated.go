package nameserver

import (
	"context"
	"errors"
	"time"

	"namesrv/cluster"
	"namesrv/remoting"
)

// A peer asks for current tables every isolationCheck, and sends its clients on after failedChecks failures in a row. That is
// 7 to 12 s after it was cut off: later than an election takes, and early enough to reach a client after its first refresh.
const (
	isolationCheck = 5 * time.Second
	failedChecks   = 2
)

// DisconnectClientsWhileIsolated closes the connections of clients after their queries while this peer is isolated, until ctx ends. Java and C++
// clients keep their name server until the connection ends, so they would never leave a peer that is cut off or slow. If
// all peers are isolated, they come back, and get their routes as before. Connections of registered brokers stay open.
// So do all connections while the other peers are down, because clients would lose a query at each of them.
func (s *Service) DisconnectClientsWhileIsolated(ctx context.Context, server *remoting.Server, othersAreDown func(context.Context) bool) {
	tick := time.NewTicker(isolationCheck)
	defer tick.Stop()
	for failed, logged := 0, false; ; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		if _, err := s.Raft.ReadIndex(ctx); errors.Is(err, cluster.ErrNoLeader) {
			failed++
		} else {
			failed, logged = 0, false
		}
		if failed < failedChecks || othersAreDown(ctx) {
			continue
		}
		closed, _ := s.DisconnectClients(server)
		if closed > 0 && !logged {
			logged = true
			s.log.Info("this peer is isolated: closing client connections after responding, so that clients try "+
				"other peers",
				"closed", closed)
		}
	}
}

// DisconnectClients closes the connections of the clients that have just got their responses, and reports whether others are left.
// Those of registered brokers stay open.
func (s *Service) DisconnectClients(server *remoting.Server) (closed int, areLeft bool) {
	closed = server.Disconnect(func(c *remoting.Conn) bool { return !s.sessions.brokers.HasBroker(c) })
	return closed, server.Conns() > s.sessions.brokers.CountConns()
}
