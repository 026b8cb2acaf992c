package nameserver

import (
	"context"
	"fmt"
	"slices"

	"namesrv/fsm"
	"namesrv/fsm/history"
	"namesrv/internal/util/clientwait"
)

// dismissDead ends the reports about dead group members at an address, and returns their former registrations. If a
// broker name is given, it considers only that group.
func (h *brokerHandlers) dismissDead(ctx context.Context, state *fsm.State, addr, broker string) ([]Broker, error) {
	var dismissed []Broker
	for _, v := range state.DeadAt(addr, broker) {
		isDone := func(st *fsm.State) bool { return !slices.Contains(st.Vacancies(), v) }
		if _, err := h.ChangeOrFail(ctx, fsm.Dismiss(v), isDone); err != nil {
			return dismissed, err
		}
		former := &fsm.RegisteredBroker{Cluster: v.Cluster, Broker: v.Broker, Addr: v.Addr, ID: v.ID}
		dismissed, ctx = append(dismissed, brokerOf(state, former)), clientwait.Always(ctx)
	}
	return dismissed, nil
}

// ForgetLostTopics deletes the list of a broker group's lost topics, so that they can no longer be restored.
// It returns how many user topics the list contained. If the name server reports that all brokers of the group have died,
// this report ends, too. The error is ErrAbsent if the group is not registered, and there is nothing to delete.
func (h *brokerHandlers) ForgetLostTopics(ctx context.Context, broker string) (int, error) {
	state, err := h.UpToDate(ctx)
	if err != nil {
		return 0, err
	}
	isForgotten := func(st *fsm.State) bool {
		if st.BrokerGroup(broker) == nil && len(st.DeadMembers(broker)) > 0 {
			return false
		}
		isDead := slices.ContainsFunc(st.Died(), func(e *history.Event) bool { return e.Broker == broker })
		return len(st.Lost(broker)) == 0 && !isDead && !st.IsListDropped(broker)
	}
	lost := len(state.SystemTopics().LostByUsers(broker))
	if !isForgotten(state) {
		_, err = h.ChangeOrFail(ctx, fsm.ForgetLost(broker), isForgotten)
	} else if state.BrokerGroup(broker) == nil {
		err = fmt.Errorf("no broker %q: %w", broker, ErrAbsent)
	}
	return lost, err
}
