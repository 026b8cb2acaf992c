package register

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/fsm"
	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// Unregister answers UNREGISTER_BROKER. Before a broker stops, it sends this request to all peers, one after another.
// If a peer hangs, it may read the request only after the broker has started and registered again. The old request must
// then have no effect. Therefore a request only counts while the client that has sent it is still connected and waits
// for the response.
func (h *Handlers) Unregister(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
	id, err := strconv.ParseInt(req.ExtFields["brokerId"], 10, 64)
	if err != nil {
		return reply.Failure(fmt.Sprintf("brokerId %.80q is no number", req.ExtFields["brokerId"]))
	}
	key, err := brokerKeyOf(req)
	if err != nil {
		return reply.Failure(err.Error())
	}
	res, err := h.OrJournal(ctx, req.ExtFields["brokerName"], key, func(ctx context.Context, s *store.Store) (*protocol.Command, error) {
		return reply.Success, h.on(s).unregister(ctx, c, req, id)
	})
	if errors.Is(err, errStray) {
		return reply.Success
	}
	if err != nil {
		return reply.FailureOf(err)
	}
	h.sessions.Detach(key, c.ID())
	if c.ClientIsThere() { // a registration that has been replayed, or that the leader doubts, would list the broker again
		h.Tables.Overlay.Drop(func(e *store.OverlayEntry) bool { return e.Key == key && !e.IsEnd() })
	}
	return res
}

var errStray = errors.New("the sender is not the registered broker")

// unregister removes the broker at the address in a valid request, or returns errStray.
func (h *Handlers) unregister(ctx context.Context, c *remoting.Conn, req *protocol.Command, id int64) error {
	key, _ := brokerKeyOf(req)
	mayRecord := !h.IsOverlay() // only the stored tables can postpone the replay of another peer's journal
	for {
		state, err := h.UpToDate(ctx)
		if err != nil {
			return err
		}
		registered := state.RegisteredByKey(key)
		needsRecord := registered == nil && mayRecord && state.NeedsUnregistration(key, time.Now().UnixMilli())
		if needsRecord && c.ClientIsThere() {
			if _, err := h.ChangeOrFail(ctx, fsm.Unregister(key, 0), nil); err != nil {
				return err
			}
			mayRecord = false
			continue // a replay may have listed the broker in the meantime
		}
		if registered == nil {
			if c.ClientIsThere() { // another peer has removed the broker, but this one still gets its heartbeats
				h.elections.Heartbeats.Unregistered(req.ExtFields["brokerName"], req.ExtFields["brokerAddr"])
			}
			return nil
		}
		if !h.isSender(registered, c, id) {
			return errStray
		}
		if done, err := h.removeFor(ctx, c, key, registered); err != nil || done {
			return err
		}
	}
}

// isSender reports whether an unregistration with the given ID comes from the registered broker. A broker that fails to
// start because another one has its port unregisters their common address. The ID alone does not tell them apart: after
// a failover, either the broker or this peer may not know the new one yet.
func (h *Handlers) isSender(registered *fsm.RegisteredBroker, c *remoting.Conn, id int64) bool {
	if registered.ID == id || h.sessions.Uses(fsm.Key(registered.Cluster, registered.Broker, registered.Addr), c) {
		return true
	}
	record := h.Tables.State().MasterRecord(registered.Broker) // the overlay has no elections
	if usesController := record != nil && registered.DataVersion.StateVersion != 0; !usesController {
		return false
	}
	slave, _ := record.Member(id)
	isElectable := record.HasVerified(registered.Addr)
	return slave.Addr == registered.Addr || id == 0 && isElectable
}

// removeFor removes a registration for the client that has unregistered the broker. It returns false if the broker has
// registered again in the meantime.
//
// The order of the steps matters. First, the leader marks the registration for removal. If the broker registers after
// that, the removal does not affect its new registration. Then this method checks whether the client is still
// connected. If so, the broker has not restarted before the mark.
func (h *Handlers) removeFor(ctx context.Context, c *remoting.Conn, key string, registered *fsm.RegisteredBroker) (done bool, err error) {
	if hasManyTopics(h.State(), registered.Broker) {
		release, err := h.AwaitTurn(ctx)
		if err != nil {
			return false, err
		}
		defer release()
	}
	if done, err = liveness.MarkAtLeader(ctx, h.Raft, key, registered.LogIndex); err != nil || !done {
		return false, err
	}
	if !c.ClientIsThere() {
		h.log.Debug("ignored a delayed duplicate of an unregistration",
			"broker", registered.Broker, "address", registered.Addr, "connection", c.RemoteAddr())
		return true, nil
	}
	h.elections.Heartbeats.Unregistered(registered.Broker, registered.Addr)
	isGone := func(st *fsm.State) bool { return st.RegisteredByKey(key) == nil }
	res, err := h.ChangeOrFail(ctx, fsm.Unregister(key, registered.LogIndex), isGone)
	if res.Unknown {
		h.logChange(c, hclog.Info, "an unregistration may have removed a broker", liveness.BrokerFields(registered)...)
	}
	if err != nil {
		return false, err
	}
	if res.Changed {
		h.logChange(c, hclog.Info, "broker unregistered", liveness.BrokerFields(registered)...)
	}
	return isGone(h.State()), nil
}
