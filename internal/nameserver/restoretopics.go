package nameserver

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/history"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/util/clientwait"
	"namesrv/remoting/protocol"
)

// restoreTime limits how long one call of RestoreTopics creates topics. A broker writes a file for each topic, so
// thousands of topics take minutes.
const restoreTime = 10 * time.Second

// RestoreTopics creates the lost topics of a broker group again, on the master of the group. A topic is lost if the
// broker has registered it in the past, but not since the broker last started, for example because a disk was replaced.
//
// RestoreTopics returns how many topics it has created, and how many are left for the next call. See [PlanRestore]
// for the errors.
func (h *brokerHandlers) RestoreTopics(ctx context.Context, broker string,
	options RestoreOptions) (created, left int, err error) {
	v, err := h.Read(ctx, store.Stored)
	if err != nil {
		return 0, 0, err
	}
	plan, err := PlanRestore(v.State, broker, options)
	if err != nil {
		return 0, 0, err
	}
	lost := plan.Topics
	end := time.Now().Add(restoreTime)
	for created < len(lost) && time.Now().Before(end) && clientwait.Is(ctx) {
		if err := h.createTopic(ctx, brokerclient.Broker{Name: broker, Addr: plan.Master}, lost[created]); err != nil {
			return created, len(lost) - created, err
		}
		created++
	}
	return created, len(lost) - created, nil
}

// createTopic sends UPDATE_AND_CREATE_TOPIC to a broker, like mqadmin updateTopic. The broker then registers the topic.
func (h *brokerHandlers) createTopic(ctx context.Context, at brokerclient.Broker, t fsm.LostTopic) error {
	text := func(n int32) string { return strconv.Itoa(int(n)) }
	fields := map[string]string{
		"topic": t.Name, "defaultTopic": "TBW102", "topicFilterType": "SINGLE_TAG",
		"readQueueNums": text(t.Declared.Read), "writeQueueNums": text(t.Declared.Write),
		"perm": text(t.Declared.Perm), "topicSysFlag": text(t.Declared.SysFlag),
		"order": strconv.FormatBool(t.Traits.Order == protocol.Ordered),
	}
	if t.Traits.Type.IsSet() {
		fields["attributes"] = "+message.type=" + t.Traits.Type.String()
	}
	request := &protocol.Command{Code: protocol.UpdateAndCreateTopic, Version: protocol.Version, ExtFields: fields}
	result := h.brokers.Send(ctx, at, request)
	switch result.Outcome {
	case brokerclient.Responded:
		return nil
	case brokerclient.Rejected:
		return fmt.Errorf("%w: the broker at %s failed to create topic %q: %s",
			store.ErrRefused, at.Addr, t.Name, result.Response.Remark)
	}
	return fmt.Errorf("create topic %q: %w", t.Name, result.Err())
}

// ForgetLostTopics deletes the list of a broker group's lost topics, so that RestoreTopics can no longer create them.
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
