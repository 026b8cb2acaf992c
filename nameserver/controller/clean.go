package controller

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"namesrv/fsm"
	"namesrv/fsm/elections"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// clean answers CLEAN_BROKER_DATA, with which mqadmin removes brokers that will not return. It ignores the field
// isCleanLivingBroker, because any client could use it to remove live brokers.
func (h *Handlers) clean(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
	var ids []int64
	if list := req.ExtFields["brokerControllerIdsToClean"]; list != "" {
		for text := range strings.SplitSeq(list, ";") {
			id, err := strconv.ParseInt(text, 10, 64)
			if err != nil {
				return answer(protocol.InvalidCleanRequest, "the broker ids are no numbers", nil)
			}
			ids = append(ids, id)
		}
	}
	broker := req.ExtFields["brokerName"]
	state, err := h.Store.Current(ctx)
	if err == nil {
		err = h.checkCleanRequest(state, state.Replicas(broker), elections.Clean{IDs: ids}, c.Host())
	}
	if err == nil {
		err = h.removeDead(ctx, state, broker, ids)
	}
	h.Audit("clean brokers", c, err, "broker", broker, "ids", ids)
	if err != nil {
		return h.refused(err, nil)
	}
	return answer(protocol.Success, "", nil)
}

// checkCleanRequest returns an error if only an admin may remove these brokers, and not a client on the given host.
//
// Any client can take the id of a removed broker. It could then lock out a broker that is only restarting, or become
// master. Therefore the request must come from the host of the broker, unless all senders are trusted.
func (h *Handlers) checkCleanRequest(state *fsm.State, set *elections.Set, change elections.Clean, host string) error {
	if set == nil {
		return nil
	}
	for _, m := range set.Members {
		switch {
		case !change.Removes(m.ID):
		case state.Live(set.Cluster, set.Name, m.Addr) != nil: // peers that have just started have no heartbeats yet
			return refuseAlive(set, m)
		case !h.TrustsSenders() && !protocol.IsAt(m.FirstAddr(), host):
			return refuseClean("the request does not come from the first address of broker %d of %s; to delete it, use", m.ID, set.Name)
		}
	}
	if next, err := change.Apply(set.Name, set, state.ElectionRules()); err == nil && next != nil && next.Inherited && !set.Inherited {
		return refuseClean("the other brokers of %s lack messages; to delete the last one that has them, use", set.Name)
	}
	return nil
}

// Clean removes brokers from a group, or the whole group if there are no ids. It refuses to remove a broker that is
// alive. It is meant for admins, because it also removes the last broker that has every acknowledged message.
func (h *Handlers) Clean(ctx context.Context, broker string, ids []int64) error {
	state, err := h.Store.Current(ctx)
	if err != nil {
		return err
	}
	return h.removeDead(ctx, state, broker, ids)
}

func (h *Handlers) removeDead(ctx context.Context, state *fsm.State, broker string, ids []int64) error {
	change := elections.Clean{IDs: ids, SyncEpoch: new(int32(-1))} // matches no group that is created meanwhile
	isRemoved := func(m elections.Member) bool { return change.Removes(m.ID) }
	if set := state.Replicas(broker); set != nil {
		known := askAll(ctx, h.Group, []string{broker})[0]
		for _, m := range set.Members {
			if isRemoved(m) && known[m.ID].Alive {
				return refuseAlive(set, m)
			}
		}
		change.SyncEpoch = new(set.SyncEpoch)
	}
	return h.propose(ctx, broker, change, func(set *elections.Set) bool {
		return set == nil || !slices.ContainsFunc(set.Members, isRemoved)
	})
}

func refuseAlive(set *elections.Set, m elections.Member) error {
	return refuseClean("broker %d of %s is alive; stop it, then use", m.ID, set.Name)
}

// refuseClean returns an error whose text ends with the command for admins.
func refuseClean(format string, args ...any) error {
	return &elections.Refusal{Code: protocol.InvalidCleanRequest, Remark: fmt.Sprintf(format, args...) + ": namesrv controller clean"}
}
