package nameserver

import (
	"context"
	"encoding/json"
	"errors"

	"namesrv/fsm"
	"namesrv/fsm/history"
	"namesrv/nameserver/clients"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// routeHandlers answers route queries.
type routeHandlers struct {
	*store
	clients     *clients.Record
	cache       *routeCache
	isWarmingUp func() bool // reports whether the server still waits for brokers after its start
}

// routeInline answers GET_ROUTEINFO_BY_TOPIC from this peer's tables if they are up to date, or if Config.LocalReads
// allows outdated answers. In the second case, it leaves queries for unknown topics to routeHandlers.route, because
// only up-to-date tables can show that a topic does not exist.
func (h *routeHandlers) routeInline(conn *remoting.Conn, req *protocol.Command) (*protocol.Command, bool) {
	topic := textOf(req, "topic")
	h.clients.Asks(conn, req, topic, h.group.Applied()) // read the index before the tables, so that they include all log entries up to it
	c := h.routeAnswer(req, topic)
	if c.Code == protocol.SystemError {
		return nil, false // routeHandlers.route decides whether the client may get an error
	}
	return c, !h.localReads || c.Code == protocol.Success && h.group.HasBeenCurrent()
}

// route answers those GET_ROUTEINFO_BY_TOPIC requests that routeInline cannot answer, because the tables may be
// outdated.
func (h *routeHandlers) route(ctx context.Context, conn *remoting.Conn, req *protocol.Command) *protocol.Command {
	topic := textOf(req, "topic")
	h.clients.Asks(conn, req, topic, h.group.Applied())
	answer, _, err := lookUp(ctx, h.store, h.read, func(*fsm.State) (*protocol.Command, bool) {
		c := h.routeAnswer(req, topic)
		return c, c.Code == protocol.Success
	})
	if err != nil {
		answer = failure(remarkNotReady)
	}
	if answer.Code == protocol.SystemError {
		return refusalFor(req, answer)
	}
	return answer
}

// routeAnswer answers a route query from this peer's tables. While the server waits for brokers after its start (setting
// needWaitForService), it answers a query for an unknown topic with "not ready". Known topics are answered, since the
// tables survive a restart.
func (h *routeHandlers) routeAnswer(req *protocol.Command, topic string) *protocol.Command {
	c := h.lookUpRoute(req, topic)
	if c.Code == protocol.TopicNotExist && h.isWarmingUp() {
		return failure(remarkNotReady)
	}
	return c
}

func (h *routeHandlers) lookUpRoute(req *protocol.Command, topic string) *protocol.Command {
	zone, zoned := zoneOf(req)
	if zoned {
		return h.cache.zoneAnswer(h.tables, topic, zone)
	}
	d := protocol.DialectFor(req.Version, isTrue(req.ExtFields["acceptStandardJsonOnly"]))
	if answer := h.cache.get(h.tables, topic, d); answer != nil {
		return answer
	}
	return noRoute(topic)
}

func noRoute(topic string) *protocol.Command {
	return protocol.NewResponse(protocol.TopicNotExist,
		"No topic route info in name server for the topic: "+history.Cut(topic, maxEcho)+
			"\nSee https://rocketmq.apache.org/docs/bestPractice/06FAQ for further details.")
}

// Route returns the route of a topic as standard JSON, or false if the topic has no route.
func (h *routeHandlers) Route(ctx context.Context, topic string) (body json.RawMessage, found bool, err error) {
	answer, found, err := lookUp(ctx, h.store, h.read, func(*fsm.State) (*protocol.Command, bool) {
		c := h.cache.get(h.tables, topic, protocol.Standard)
		return c, c != nil
	})
	if err != nil || !found {
		return nil, false, err
	}
	if answer.Code != protocol.Success {
		return nil, false, errors.New(answer.Remark)
	}
	return answer.Body, true, nil
}
