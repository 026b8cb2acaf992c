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
	route, done := h.cache.get(h.State(), topic, formatOf(req), false)
	if !done {
		return nil, false // a large route must wait for its turn, and Inline must not wait
	}
	c := h.routeAnswer(route, topic)
	if c.Code == protocol.SystemError {
		return nil, false // routeHandlers.route decides whether the client may get an error
	}
	return c, !h.localReads || c.Code == protocol.Success && h.group.HasBeenCurrent()
}

// route answers those GET_ROUTEINFO_BY_TOPIC requests that routeInline cannot answer, because the tables may be
// outdated, or because the route is large and not cached.
func (h *routeHandlers) route(ctx context.Context, conn *remoting.Conn, req *protocol.Command) *protocol.Command {
	topic := textOf(req, "topic")
	h.clients.Asks(conn, req, topic, h.group.Applied())
	answer, _, err := lookUp(ctx, h.store, h.read, func(*fsm.State) (*protocol.Command, bool) {
		c := h.routeAnswer(h.awaitRoute(ctx, topic, formatOf(req)), topic)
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

// awaitRoute returns the answer with the route of a topic, or nil if there is no route. If it has to build a large route, it
// waits for other large answers first. Meanwhile it holds no tables, because they would keep deleted data in memory.
func (h *routeHandlers) awaitRoute(ctx context.Context, topic string, f routeFormat) *protocol.Command {
	if route, done := h.cache.get(h.State(), topic, f, false); done {
		return route
	}
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	if err := acquire(ctx, h.largeAnswers, 1); err != nil {
		return failureOf(err)
	}
	defer h.largeAnswers.Release(1)
	route, _ := h.cache.get(h.State(), topic, f, true)
	return route
}

// routeAnswer returns route, or the answer for an unknown topic if route is nil. While the server waits for brokers after its
// start (setting needWaitForService), this answer is "not ready". Known topics are answered, since the tables survive a restart.
func (h *routeHandlers) routeAnswer(route *protocol.Command, topic string) *protocol.Command {
	switch {
	case route != nil:
		return route
	case h.isWarmingUp():
		return failure(remarkNotReady)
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
		c := h.awaitRoute(ctx, topic, routeFormat{dialect: protocol.Standard})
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
