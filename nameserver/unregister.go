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
//
// A request from another host than the broker's is ignored, because any client can send one. Behind a load balancer,
// the request of the broker itself can come from an unexpected IP address. In this case, the broker is only removed
// when it closes its connections.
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
			if live == nil {
				h.stopReplica(c, key, req.ExtFields["brokerName"], req.ExtFields["brokerAddr"])
			}
			h.sessions.detach(key, c.ID())
			return success
		}
		if !live.IsFrom(c.Host()) {
			h.stopReplica(c, key, live.Broker, live.Addr)
			h.logForeignUnregistration(live, c)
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

// stopReplica tells the controller that a broker is stopping, if the unregistration comes over the only connection over
// which the broker has registered at this peer. The IP address of the sender proves nothing, because peers can see the
// same broker under different addresses, for example in Docker.
func (h *registrationHandlers) stopReplica(c *remoting.Conn, key, broker, addr string) {
	if c.ClientIsThere() && h.isOnlyConnection(c, key) {
		h.sessions.replicas.Unregistered(broker, addr)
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
	own, log := h.isOnlyConnection(c, key), h.changeLog(c, live.Broker)
	if own {
		h.sessions.replicas.Unregistered(live.Broker, live.Addr)
	}
	removal := []fsm.Removal{{Key: key, Registered: live.Registered, Why: "unregistered: the broker was stopped"}}
	isGone := func(st *fsm.State) bool { return st.LiveByKey(key) == nil }
	res, err := h.change(ctx, fsm.EncodeRemove(removal), isGone)
	if res.Unknown {
		log(hclog.Info, "an unregistration may have removed a broker", brokerFields(live)...)
	}
	if err != nil {
		return false, err
	}
	if res.Changed {
		logUnregistration(log, live, own)
	}
	return isGone(h.tables.State()), nil
}
