package controller

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// clean answers CLEAN_BROKER_DATA, with which mqadmin removes brokers that will not return.
func (h *Handlers) clean(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
	var ids []int64
	living := req.ExtFields["isCleanLivingBroker"] == "true" // the Apache controller then removes the whole group, whatever the ids
	if list := req.ExtFields["brokerControllerIdsToClean"]; list != "" && !living {
		for text := range strings.SplitSeq(list, ";") {
			id, err := strconv.ParseInt(text, 10, 64)
			if err != nil {
				return newResponse(protocol.InvalidCleanRequest, "the broker ids are no numbers", nil)
			}
			ids = append(ids, id)
		}
	}
	broker := req.ExtFields["brokerName"]
	var err error
	if living {
		err = h.propose(ctx, broker, masters.Clean{}, func(record *masters.Record) bool { return record == nil })
	} else {
		err = h.cleanWithoutLoss(ctx, broker, ids)
	}
	h.Audit("clean brokers", c, err, "broker", broker, "ids", ids)
	if err != nil {
		return h.refused(err, nil)
	}
	return newResponse(protocol.Success, "", nil)
}

// cleanWithoutLoss is like Clean, but refuses to remove the last broker that has every acknowledged message while others
// remain. One of those would become master.
func (h *Handlers) cleanWithoutLoss(ctx context.Context, broker string, ids []int64) error {
	state, err := h.Store.UpToDate(ctx)
	if err != nil {
		return err
	}
	record := state.MasterRecord(broker)
	next, _ := masters.Clean{IDs: ids}.Apply(broker, record, state.ElectionRules())
	if next != nil && next != record {
		isLastInSync := next.Inherited && !record.Inherited
		if isLastInSync || h.mayBeAwaited(ctx, state, record, ids) {
			return refuseClean("the other brokers of %s lack messages; to delete the last one that has them, use", record.Name)
		}
	}
	return h.removeDead(ctx, state, broker, ids)
}

// mayBeAwaited reports whether one of some stopped brokers has messages that a group without a working master may lack.
func (h *Handlers) mayBeAwaited(ctx context.Context, state *fsm.State, record *masters.Record, ids []int64) bool {
	known := queryAll(ctx, h.Raft, []string{record.Name})[0]
	record = withBuffers(record, known)
	hasMessages := func(id int64) bool { return record.Had[id] > 0 && !known[id].Alive }
	return h.Heartbeats.waitOf(state, record, known) != nil && slices.ContainsFunc(ids, hasMessages)
}

// Clean removes brokers from a group, or the whole group if there are no ids. It refuses to remove a broker that is
// alive. It is meant for admins, because it also removes the last broker that has every acknowledged message.
func (h *Handlers) Clean(ctx context.Context, broker string, ids []int64) error {
	state, err := h.Store.UpToDate(ctx)
	if err != nil {
		return err
	}
	return h.removeDead(ctx, state, broker, ids)
}

func (h *Handlers) removeDead(ctx context.Context, state *fsm.State, broker string, ids []int64) error {
	change := masters.Clean{IDs: ids, SyncEpoch: new(int32(-1))} // matches no group that is created meanwhile
	isRemoved := func(m masters.GroupMember) bool { return change.Removes(m.ID) }
	if record := state.MasterRecord(broker); record != nil {
		known := queryAll(ctx, h.Raft, []string{broker})[0]
		for _, m := range record.Members {
			if isRemoved(m) && known[m.ID].Alive {
				return refuseClean("broker %d of %s is alive; stop it, then use", m.ID, record.Name)
			}
		}
		change.SyncEpoch = new(record.SyncEpoch)
	}
	return h.propose(ctx, broker, change, func(record *masters.Record) bool {
		return record == nil || !slices.ContainsFunc(record.Members, isRemoved)
	})
}

// refuseClean returns an error whose text ends with the command for admins.
func refuseClean(format string, args ...any) error {
	return &masters.Refusal{Code: protocol.InvalidCleanRequest, Remark: fmt.Sprintf(format, args...) + ": namesrv controller clean"}
}
