package routes

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	"namesrv/fsm/history"
	"namesrv/internal/nameserver/clients"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// Handlers answers route queries.
type Handlers struct {
	*store.Store
	clients     *clients.Tracker
	cache       *routeCache
	isWarmingUp func() bool // reports whether the server still waits for brokers after its start
}

// NewHandlers returns the handlers of one peer, with an empty cache.
func NewHandlers(data *store.Store, record *clients.Tracker, isWarmingUp func() bool) *Handlers {
	return &Handlers{Store: data, clients: record, cache: newRouteCache(routeCacheBytes), isWarmingUp: isWarmingUp}
}

// Leased answers GET_ROUTEINFO_BY_TOPIC under a lease. A lease depends on clocks, so it never tells a broker who is in
// its group.
func (h *Handlers) Leased(conn *remoting.Conn, req *protocol.Command) (*protocol.Command, bool) {
	queriesForGroup := strings.HasPrefix(reply.TextOf(req, "topic"), protocol.SyncTopicPrefix)
	if queriesForGroup || !h.UseLease() {
		return nil, false
	}
	return h.Inline(conn, req)
}

// Inline answers GET_ROUTEINFO_BY_TOPIC from this peer's tables if they are up to date, or if Config.LocalReads
// allows stale responses. In the second case, it leaves queries for unknown topics to Query, because
// only up-to-date tables can show that a topic does not exist.
func (h *Handlers) Inline(conn *remoting.Conn, req *protocol.Command) (*protocol.Command, bool) {
	topic := reply.TextOf(req, "topic")
	h.clients.RecordQuery(conn, req, topic, h.Raft.Applied()) // read the index before the tables, so that they include all log entries up to it
	if h.Tables.Overlay.IsInUse() {
		return nil, false // Query marks answers from the overlay
	}
	state := h.State()
	route, done := h.cache.get(state, topic, formatOf(req, store.AddressViewOf(state, conn)), false)
	if !done {
		return nil, false // a large route must wait for its turn, and Inline must not wait
	}
	c := h.routeResponse(route, topic)
	if c.Code == protocol.SystemError {
		return nil, false // Query decides whether the client may get an error
	}
	return c, !h.LocalReads || c.Code == protocol.Success && h.Raft.HasBeenUpToDate()
}

// Query answers those GET_ROUTEINFO_BY_TOPIC requests that Inline cannot answer, because the tables may be
// stale, or because the route is large and not cached.
func (h *Handlers) Query(ctx context.Context, conn *remoting.Conn, req *protocol.Command) *protocol.Command {
	topic := reply.TextOf(req, "topic")
	h.clients.RecordQuery(conn, req, topic, h.Raft.Applied())
	rules := store.Routes
	if strings.HasPrefix(topic, protocol.SyncTopicPrefix) { // brokers look for the members of their group, which never come from the overlay
		rules = store.GroupMembers
	}
	reading, cancel := store.WithQueryTimeout(ctx, remoting.Waited(ctx))
	defer cancel()
	res, _, err := h.LookUp(reading, rules, func(v store.ReadResult) (*protocol.Command, bool) {
		c := h.routeResponse(h.awaitRoute(ctx, v.Source, topic, formatOf(req, store.AddressViewOf(v.State, conn))), topic)
		return c, c.Code == protocol.Success
	})
	if err != nil {
		res = reply.Failure(reply.RemarkNotReady)
	}
	if res.Code == protocol.SystemError {
		return reply.RefusalFor(req, res)
	}
	return res
}

// awaitRoute returns the response with the route of a topic, or nil if there is no route. If it has to build a large route, it
// waits for other large responses first. Meanwhile it holds no tables, because they would keep deleted data in memory.
func (h *Handlers) awaitRoute(ctx context.Context, tables store.Source, topic string, f routeFormat) *protocol.Command {
	if route, done := h.cache.get(tables.State(), topic, f, false); done {
		return route
	}
	ctx, cancel := context.WithTimeout(ctx, reply.RequestLimit)
	defer cancel()
	release, err := h.AwaitLargeResponse(ctx)
	if err != nil {
		return reply.FailureOf(err)
	}
	defer release()
	route, _ := h.cache.get(tables.State(), topic, f, true)
	return route
}

// routeResponse returns route, or the response for an unknown topic if route is nil. While the server waits for brokers after its
// start (setting needWaitForService), this answer is "not ready". Known topics are answered, since the tables survive a restart.
func (h *Handlers) routeResponse(route *protocol.Command, topic string) *protocol.Command {
	switch {
	case route != nil:
		return route
	case h.isWarmingUp():
		return reply.Failure(reply.RemarkNotReady)
	}
	return noRoute(topic)
}

func noRoute(topic string) *protocol.Command {
	return protocol.NewResponse(protocol.TopicNotExist,
		"No topic route info in name server for the topic: "+history.Cut(topic, reply.MaxEcho)+
			"\nSee https://rocketmq.apache.org/docs/faq/ for further details.")
}

// Route returns the route of a topic in an address view as standard JSON, or false if the topic has no route.
func (h *Handlers) Route(ctx context.Context, topic, view string) (body json.RawMessage, found bool, err error) {
	res, found, err := h.LookUp(ctx, store.Routes, func(v store.ReadResult) (*protocol.Command, bool) {
		c := h.awaitRoute(ctx, v.Source, topic, routeFormat{dialect: protocol.Standard, view: view})
		return c, c != nil
	})
	if err != nil || !found {
		return nil, false, err
	}
	if res.Code != protocol.Success {
		return nil, false, errors.New(res.Remark)
	}
	return res.Body, true, nil
}
