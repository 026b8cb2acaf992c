package nameserver

import (
	"context"
	"errors"
	"time"

	"namesrv/cluster"
	"namesrv/nameserver/store"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// Remarks of the successful answers of a peer that is alone. Brokers and clients ignore them.
const (
	remarkOutdated  = protocol.RemarkAlone + ": the answer may be outdated"
	remarkNotStored = protocol.RemarkAlone + ": the change is not stored yet"
)

// ifAlone returns a handler that adds a remark to the successful answers of h that no majority has confirmed.
func ifAlone(remark string, h remoting.Handler) remoting.Handler {
	return func(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
		unconfirmed := false
		res := h(store.WithUnconfirmed(ctx, func() { unconfirmed = true }), c, req)
		if !unconfirmed || res == nil || res.Code != protocol.Success {
			return res
		}
		marked := *res // other requests may share the answer
		marked.Remark = remark
		return &marked
	}
}

// A peer asks for current tables every aloneCheck, and sends its clients on after failedChecks failures in a row. That is
// 7 to 12 s after it was cut off: later than an election takes, and early enough to reach a client after its first refresh.
const (
	aloneCheck   = 5 * time.Second
	failedChecks = 2
)

// SendClientsOn closes the connections of clients after their queries while this peer is alone, until ctx ends. Java and C++
// clients keep their name server until the connection ends, so they would never leave a peer that is cut off or slow. If
// all peers are alone, they come back, and get their routes as before. Connections of registered brokers stay open.
// So do all connections while the other peers are down, because clients would lose a query at each of them.
func (s *Service) SendClientsOn(ctx context.Context, server *remoting.Server, othersAreDown func(context.Context) bool) {
	tick := time.NewTicker(aloneCheck)
	defer tick.Stop()
	for failed, logged := 0, false; ; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		if _, err := s.Group.ReadIndex(ctx); errors.Is(err, cluster.ErrNoLeader) {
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

// DisconnectClients closes the connections of the clients that have just got their answers, and reports whether others are left.
// Those of registered brokers stay open.
func (s *Service) DisconnectClients(server *remoting.Server) (closed int, areLeft bool) {
	closed = server.Disconnect(func(c *remoting.Conn) bool { return !s.sessions.brokers.HasBroker(c) })
	return closed, server.Conns() > s.sessions.brokers.CountConns()
}
