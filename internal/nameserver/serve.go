package nameserver

import (
	"cmp"
	"context"
	"sync/atomic"

	"namesrv/admin/api"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// Processors returns the processor of each supported request code.
func (s *Service) Processors(pools Pools) map[protocol.Code]remoting.Processor {
	processors := make(map[protocol.Code]remoting.Processor)
	for code, e := range s.endpoints(pools) {
		p := remoting.Processor{
			Handle: func(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
				return s.serve(ctx, &e, c, req)
			},
			Inline: s.guardedInline(e.need, e.inline), Early: s.guardedInline(e.need, e.leased),
			Pool: cmp.Or(e.pool, pools.Default), Query: e.isQuery, Ordered: e.isOrdered, Refuse: reply.RefusalFor,
		}
		if e.isSignOfLife {
			p.Arrived = func(c *remoting.Conn, req *protocol.Command) { s.recordArrival(e.need(req), c, req) }
		}
		processors[code] = p
	}
	return processors
}

// serve is the path of every request that is not answered inline. It authorizes the request, and then runs it.
func (s *Service) serve(ctx context.Context, e *endpoint, c *remoting.Conn, req *protocol.Command) *protocol.Command {
	var policyErr error // set if the access policy may be stale
	n := e.need(req)
	if !s.canCheck(n) {
		policyErr = s.UpdatePolicy(ctx)
	}
	policy := s.guard.Policy()
	if err := s.guard.Check(visitOf(c), n, req); err != nil {
		s.registrations.RecordDenial(c, req)
		return protocol.NewResponse(protocol.NoPermission, err.Error())
	}
	if policyErr != nil && !e.needsNoLeader {
		return reply.RefusalFor(req, reply.FailureOf(policyErr))
	}

	var isUnconfirmed atomic.Bool
	request := store.Request{OnUnconfirmed: func() { isUnconfirmed.Store(true) }}
	if policyErr != nil {
		request.Recheck = func() bool { return s.guard.Admits(visitOf(c), n, req) }
	}
	if n.Change {
		request.Cause = store.SenderOf(c, req)
	}
	// A disconnected administrator may have sent a newer write to another peer. One-way senders are free to disconnect.
	if isAdminWrite := n.Role == api.RoleAdmin && n.Change; isAdminWrite && !e.isFenced && !req.OneWay() {
		request.IsWanted = c.ClientIsThere
	}
	res := s.runInTime(store.WithRequest(ctx, request), e, c, req)

	// The read index that brings the data can also bring a policy that forbids reading it.
	if !n.Change && s.guard.Policy() != policy {
		if err := s.guard.Check(visitOf(c), n, req); err != nil {
			return protocol.NewResponse(protocol.NoPermission, err.Error())
		}
	}
	if isUnconfirmed.Load() {
		return markedAsStale(res, n.Change)
	}
	return res
}

// runInTime calls the handler under its time limit, unless the sender has given up while this process was paused.
func (s *Service) runInTime(ctx context.Context, e *endpoint, c *remoting.Conn, req *protocol.Command) *protocol.Command {
	if e.timing == ownTiming {
		return e.handle(ctx, c, req)
	}
	ctx, cancel := context.WithTimeout(ctx, reply.RequestLimit)
	defer cancel()
	isTooLate := s.admission.IsLate(reply.RequestLimit)
	if e.timing == pingAfterPause {
		isTooLate = s.admission.IsAbandoned(ctx, c, req, reply.RequestLimit)
	}
	if isTooLate {
		return reply.RefusalFor(req, reply.Failure(reply.RemarkStale))
	}
	return e.handle(ctx, c, req)
}

// Remarks of the successful answers of a peer that is isolated. Brokers and clients ignore them.
const (
	remarkStale     = protocol.RemarkIsolated + ": the answer may be outdated"
	remarkNotStored = protocol.RemarkIsolated + ": the change is not stored yet"
)

// markedAsStale adds a remark to a successful response that no majority has confirmed, unless it already has one.
func markedAsStale(res *protocol.Command, isChange bool) *protocol.Command {
	if res == nil || res.Code != protocol.Success || res.Remark != "" {
		return res
	}
	marked := *res // other requests may share the response
	marked.Remark = remarkStale
	if isChange {
		marked.Remark = remarkNotStored
	}
	return &marked
}
