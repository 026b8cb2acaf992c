package nameserver

import (
	"context"
	"fmt"
	"strconv"

	"github.com/hashicorp/go-hclog"

	"namesrv/fsm"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// unregister answers UNREGISTER_BROKER. Before a broker stops, it sends this request to all peers, one after another.
// If a peer hangs, it may read the request only after the broker has started and registered again. The old request must
// then have no effect. Therefore a request only counts while the client that has sent it is still connected and waits
// for the answer.
func (h *registrationHandlers) unregister(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
	id, err := strconv.ParseInt(req.ExtFields["brokerId"], 10, 64)
	if err != nil {
		return failure(fmt.Sprintf("brokerId %.80q is no number", req.ExtFields["brokerId"]))
	}
	key, err := brokerKeyOf(req)
	if err != nil {
		return failure(err.Error())
	}
	for {
		state, err := h.Current(ctx)
		if err != nil {
			return failureOf(err)
		}
		live := state.LiveByKey(key)
		if live == nil || live.ID != id {
			if live == nil && c.ClientIsThere() { // another peer has removed the broker, but this one still gets its heartbeats
				h.sessions.replicas.Unregistered(req.ExtFields["brokerName"], req.ExtFields["brokerAddr"])
			}
			h.sessions.detach(key, c.ID())
			return success
		}
		done, err := h.removeFor(ctx, c, key, live)
		if err != nil {
			return failureOf(err)
		}
		if done {
			h.sessions.detach(key, c.ID())
			return success
		}
	}
}

// removeFor removes a registration for the client that has unregistered the broker. It returns false if the broker has
// registered again in the meantime.
//
// The order of the steps matters. First, the leader marks the registration for removal. If the broker registers after
// that, the removal does not affect its new registration. Then this method checks whether the client is still
// connected. If so, the broker has not restarted before the mark.
func (h *registrationHandlers) removeFor(ctx context.Context, c *remoting.Conn, key string, live *fsm.Live) (done bool, err error) {
	if hasManyTopics(h.State(), live.Broker) {
		release, err := h.awaitTurn(ctx)
		if err != nil {
			return false, err
		}
		defer release()
	}
	if done, err = markAtLeader(ctx, h.group, key, live.Registered); err != nil || !done {
		return false, err
	}
	if !c.ClientIsThere() {
		h.log.Debug("late copy of an unregistration ignored", "broker", live.Broker, "address", live.Addr, "connection", c.RemoteAddr())
		return true, nil
	}
	h.sessions.replicas.Unregistered(live.Broker, live.Addr)
	removal := []fsm.Removal{{Key: key, Registered: live.Registered, Why: "unregistered: the broker was stopped"}}
	isGone := func(st *fsm.State) bool { return st.LiveByKey(key) == nil }
	res, err := h.change(ctx, fsm.EncodeRemove(removal), isGone)
	if res.Unknown {
		h.logChange(c, hclog.Info, "an unregistration may have removed a broker", brokerFields(live)...)
	}
	if err != nil {
		return false, err
	}
	if res.Changed {
		h.logChange(c, hclog.Info, "broker unregistered", brokerFields(live)...)
	}
	return isGone(h.tables.State()), nil
}
