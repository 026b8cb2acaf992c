package controller

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/hashicorp/go-hclog"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/peerrpc"
	"namesrv/internal/util/loglimit"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// Store reads and changes the replicated tables.
type Store interface {
	Tables
	// UpToDate returns tables that include every change that was committed before the call.
	UpToDate(ctx context.Context) (*fsm.State, error)
	// Change replicates a command. If the outcome is unknown, Change calls the function done with current tables. This
	// function must return true if the command has taken effect.
	Change(ctx context.Context, command fsm.Proposal, done func(*fsm.State) bool) (fsm.Result, error)
}

// RaftCluster contains the methods of the Raft cluster that the handlers need. cluster.Node implements it.
type RaftCluster interface {
	peerrpc.Members
	peerrpc.Roster
}

// Config configures Handlers.
type Config struct {
	Store      Store
	Raft       RaftCluster
	Heartbeats *Heartbeats
	Brokers    *brokerclient.Client
	Failure    func(error) *protocol.Command // returns the response for an error of the Raft cluster
	// OwnAddress returns where a caller reaches this peer, if the address that it has announced is only a guess. It can be nil.
	OwnAddress func(*remoting.Conn) string
	// Audit writes a line to the audit log about a change that a tool has requested. The parameter fields contains
	// names and values alternately.
	Audit  func(what string, c *remoting.Conn, err error, fields ...any)
	Logger hclog.Logger
}

// Handlers answers the requests of brokers and tools to the controller. Every peer answers them, so no response has the
// response code with which an Apache controller says that it is not the leader.
type Handlers struct {
	Config
	notices *notifier
	lines   loglimit.Limit // limits the log lines about changes that clients cause
	listing chan struct{}  // contains an element while a request for the state of many groups is being answered

	lateSlaves, lateMasters lateRoles
}

// NewHandlers returns the handlers of one peer.
func NewHandlers(cfg Config) *Handlers {
	return &Handlers{Config: cfg, notices: newNotices(cfg.Brokers), listing: make(chan struct{}, 1)}
}

// logChange logs a change that a client has caused. It limits the number of lines, because a client can cause any
// number of changes.
func (h *Handlers) logChange(c *remoting.Conn, what string, fields ...any) {
	h.lines.For(h.Logger, fmt.Sprintf("%s %s %q", c.Host(), what, fields[:4])).Info(what, fields...)
}

// All returns the handler of each request code.
func (h *Handlers) All() map[protocol.Code]remoting.Handler {
	all := map[protocol.Code]remoting.Handler{
		protocol.AlterSyncStateSet:     h.alterSyncStateSet,
		protocol.ElectMaster:           h.electMaster,
		protocol.ControllerRegister:    h.register,
		protocol.GetReplicaInfo:        h.replicaInfo,
		protocol.GetControllerMetadata: h.metadata,
		protocol.GetSyncStateData:      h.syncStateData,
		protocol.CleanBrokerData:       h.clean,
		protocol.GetNextBrokerID:       h.nextID,
		protocol.ApplyBrokerID:         h.applyID,
	}
	for code, handle := range all {
		all[code] = h.IfEnabled(handle)
	}
	return all
}

// IfEnabled returns a handler that refuses requests while the controller is off. The response is that of an Apache name
// server without a controller.
func (h *Handlers) IfEnabled(handle remoting.Handler) remoting.Handler {
	return func(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
		if !h.Store.State().Settings().EnableControllerInNamesrv {
			return protocol.NewResponse(protocol.RequestCodeNotSupported, fmt.Sprintf(" request type %d not supported", req.Code))
		}
		if err := checkFields(req); err != nil {
			return protocol.NewResponse(protocol.SystemError, err.Error())
		}
		return handle(ctx, c, req)
	}
}

// Maximum sizes of a header field and of the body of a request, in bytes. Without them, any client could fill the
// replicated tables with long names and addresses.
const (
	maxField = 1024
	maxBody  = 64 << 10
)

func checkFields(req *protocol.Command) error {
	for name, value := range req.ExtFields {
		if n := max(len(name), len(value)); n > maxField {
			return fmt.Errorf("the field %.80q has %d bytes and may have %d", name, n, maxField)
		}
	}
	if len(req.Body) > maxBody {
		return fmt.Errorf("the body has %d bytes and may have %d", len(req.Body), maxBody)
	}
	return nil
}

// numberOf returns a number in the header of a request.
func numberOf[T int32 | int64](req *protocol.Command, name string) (T, error) {
	n, err := strconv.ParseInt(req.ExtFields[name], 10, 64)
	if err != nil || int64(T(n)) != n {
		return 0, fmt.Errorf("%s %.80q is no number", name, req.ExtFields[name])
	}
	return T(n), nil
}

// update applies a change to the controller's record of a broker group, and returns the new record. The record is never
// nil if there is no error. If the outcome of the change is unknown, update calls the function done with the current
// record. This function must return true if the record already includes the change.
func (h *Handlers) update(ctx context.Context, broker string, change masters.Change, done func(*masters.Record) bool) (*masters.Record, error) {
	if err := h.propose(ctx, broker, change, done); err != nil {
		return nil, err
	}
	record := h.Store.State().MasterRecord(broker)
	if record == nil { // another request has deleted the record in the meantime
		return nil, &masters.Refusal{Code: protocol.BrokerNeedsRegistration, Remark: broker + " has just been deleted"}
	}
	return record, nil
}

// propose applies a change to the controller's record of a broker group. If the outcome of the change is unknown,
// propose calls the function done with the current record. This function must return true if the record already
// includes the change.
func (h *Handlers) propose(ctx context.Context, broker string, change masters.Change, done func(*masters.Record) bool) error {
	state, err := h.Store.UpToDate(ctx)
	if err != nil {
		return err
	}
	record := state.MasterRecord(broker)
	next, err := change.Apply(broker, record, state.ElectionRules())
	if err != nil || next == record { // without a change, no log entry is needed
		return err
	}
	res, err := h.Store.Change(ctx, fsm.ChangeMasterRecord(broker, change), func(s *fsm.State) bool { return done(s.MasterRecord(broker)) })
	if err == nil && res.Code != protocol.Success {
		err = &masters.Refusal{Code: res.Code, Remark: res.Remark}
	}
	return err
}

// newResponse returns a response with the given header fields. If the parameter fields is an empty map, the response contains
// an empty extFields object, like some answers of the Apache controller. If fields is nil, the response has no extFields.
func newResponse(code protocol.Code, remark string, fields map[string]string) *protocol.Command {
	c := protocol.NewResponse(code, remark)
	c.ExtFields = fields
	return c
}

// refused returns the response to a request that has failed with the given error.
func (h *Handlers) refused(err error, fields map[string]string) *protocol.Command {
	if refusal, ok := errors.AsType[*masters.Refusal](err); ok {
		return newResponse(refusal.Code, refusal.Remark, fields)
	}
	c := *h.Failure(err)
	c.ExtFields = fields
	return &c
}

// areAlive reports whether all brokers with the given ids are alive. If not, it also returns the id of a dead one. It
// asks the other peers only about brokers that send no heartbeats to this peer.
func (h *Handlers) areAlive(ctx context.Context, record *masters.Record, ids ...int64) (dead int64, all bool) {
	var known map[int64]BrokerStatus
	for _, id := range ids {
		if h.Heartbeats.isAlive(record.Name, id) {
			continue
		}
		if known == nil {
			known = queryAll(ctx, h.Raft, []string{record.Name})[0]
		}
		if !known[id].Alive {
			return id, false
		}
	}
	return 0, true
}
