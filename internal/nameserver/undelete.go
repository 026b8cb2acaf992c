package nameserver

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"namesrv/fsm"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting/protocol"
)

// maxUndeleteCalls is how many brokers an undeletion contacts at the same time.
const maxUndeleteCalls = 16

// Undeletion describes how [Service.UndeleteTopic] recreates a deleted topic.
type Undeletion struct {
	Deleted      *fsm.DeletedTopic
	Steps        []UndeleteStep // sorted by broker name
	OrderConf    string         // to put back; "" if there was none, or still is one
	RecreatedOn  []string       // see fsm.State.RecreatedOn
	StaysDeleted bool           // see fsm.State.StaysDeleted
	MovesKeys    bool           // a FIFO or ordered topic gains queues while it has a route
}

// UndeleteStep is the part of an undeletion that concerns one broker group.
type UndeleteStep struct {
	Master brokerclient.Broker
	Topic  fsm.LostTopic // with the settings to send
	State  UndeleteState
	Err    error // for UndeleteFailed
}

// UndeleteState is the progress of an UndeleteStep.
type UndeleteState string

// Values of UndeleteState. The HTTP API returns them as they are.
const (
	UndeletePending     UndeleteState = "pending"
	UndeleteCreated     UndeleteState = "created"
	UndeleteExists      UndeleteState = "exists"
	UndeleteGone        UndeleteState = "not registered"
	UndeleteNoMaster    UndeleteState = "no master"
	UndeleteUnknownType UndeleteState = "unknown type"
	UndeleteFailed      UndeleteState = "failed"
)

func (s UndeleteStep) isPending() bool { return s.State == UndeletePending }

// PlanUndelete returns the plan for a topic. The error is ErrAbsent if no deletion of it is remembered.
func PlanUndelete(state *fsm.State, topic string, options RestoreOptions) (Undeletion, error) {
	deleted := state.DeletedTopic(topic)
	if deleted == nil {
		return Undeletion{}, fmt.Errorf("no record of a deleted topic %.1024q: %w", topic, ErrAbsent)
	}
	plan := Undeletion{
		Deleted: deleted, RecreatedOn: state.RecreatedOn(deleted), StaysDeleted: state.StaysDeleted(deleted),
	}
	var former []*fsm.QueueEntry
	for _, q := range deleted.Queues {
		former = append(former, &fsm.QueueEntry{Traits: q.Traits})
	}
	routed := state.Topic(topic)
	if routed != nil {
		former = append(former, routed.Queues...)
	}
	isRouteKeyed := routed != nil && state.IsKeyed(routed)
	isKeyed := deleted.OrderConf != "" || isRouteKeyed
	for _, q := range deleted.Queues {
		q.Traits = completeTraits(q.Traits, former)
		step := planStep(state, topic, q, options)
		plan.Steps = append(plan.Steps, step)
		isKeyed = isKeyed || step.Topic.Traits.Type == protocol.TypeFIFO || step.Topic.Traits.Order == protocol.Ordered
	}
	if slices.ContainsFunc(plan.Steps, UndeleteStep.isPending) {
		plan.MovesKeys = isKeyed && routed != nil
		if _, hasConf := state.KV(fsm.OrderNamespace, topic); !hasConf {
			plan.OrderConf = deleted.OrderConf
		}
	}
	return plan, nil
}

func planStep(state *fsm.State, topic string, q fsm.DeletedQueues, options RestoreOptions) UndeleteStep {
	q.Settings.Perm = cmp.Or(options.Perm, q.Settings.Perm)
	switch {
	case protocol.IsUnlistedTopic(topic): // brokers store no settings for an LMQ
		q.Traits = protocol.TopicTraits{Type: protocol.TypeNone, Order: protocol.Unordered}
	case q.Traits.Type == protocol.TypeUnknown && predatesTypes(state, q.Broker):
		q.Traits.Type = protocol.TypeNone
	}
	q.Traits.Type = cmp.Or(q.Traits.Type, options.Type)
	step := UndeleteStep{Master: brokerclient.Broker{Name: q.Broker}, State: UndeletePending,
		Topic: fsm.LostTopic{Name: topic, Declared: q.Settings, Traits: q.Traits}}
	g, routed := state.BrokerGroup(q.Broker), state.Topic(topic)
	if g != nil {
		step.Master.Addr, _ = g.Addr(0)
	}
	switch {
	case g == nil:
		step.State = UndeleteGone
	case routed != nil && routed.Queue(q.Broker) != nil:
		step.State = UndeleteExists
	case step.Master.Addr == "":
		step.State = UndeleteNoMaster
	case q.Traits.Type == protocol.TypeUnknown:
		step.State = UndeleteUnknownType
	}
	return step
}

// UndeleteTopic creates a deleted topic on the masters that had it, and returns the plan with the outcome of each step.
// The failure of a step is no error. See [PlanUndelete] for the errors.
func (s *Service) UndeleteTopic(ctx context.Context, topic string, options RestoreOptions) (Undeletion, error) {
	state, err := s.UpToDate(ctx)
	if err != nil {
		return Undeletion{}, err
	}
	plan, err := PlanUndelete(state, topic, options)
	switch {
	case err != nil:
		return plan, err
	case plan.Deleted.IsStatic:
		return plan, fmt.Errorf("%w: %q had a static queue mapping, which cannot be restored", store.ErrRefused, topic)
	case len(plan.RecreatedOn) > 0:
		return plan, fmt.Errorf("%w: %q exists again with other settings", store.ErrRefused, topic)
	}
	plan.eachPending(func(step *UndeleteStep) {
		switch exists, err := s.hasTopic(ctx, step.Master, topic); {
		case err != nil:
			step.State, step.Err = UndeleteFailed, err
		case exists:
			step.State = UndeleteExists
		}
	})
	if !slices.ContainsFunc(plan.Steps, UndeleteStep.isPending) {
		plan.OrderConf = ""
	}
	if plan.OrderConf != "" { // first, so that producers never get the route without it
		if err := s.PutKV(ctx, fsm.OrderNamespace, topic, plan.OrderConf); err != nil {
			return plan, err
		}
	}
	plan.eachPending(func(step *UndeleteStep) {
		step.State = UndeleteCreated
		if step.Err = s.createTopic(ctx, step.Master, step.Topic); step.Err != nil {
			step.State = UndeleteFailed
		}
	})
	return plan, nil
}

func (u Undeletion) eachPending(do func(*UndeleteStep)) {
	var calls errgroup.Group
	calls.SetLimit(maxUndeleteCalls)
	for i, step := range u.Steps {
		if step.isPending() {
			calls.Go(func() error {
				do(&u.Steps[i])
				return nil
			})
		}
	}
	_ = calls.Wait() // no call returns an error
}

// hasTopic asks a broker whether it has a topic. The routes may not show it, because request 216 also removes
// the route of a topic that has just been auto-created, or that was never deleted at the broker.
func (h *brokerHandlers) hasTopic(ctx context.Context, at brokerclient.Broker, topic string) (bool, error) {
	if protocol.IsUnlistedTopic(topic) { // brokers confirm every LMQ
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, h.brokers.MaxTimeout())
	defer cancel()
	request := &protocol.Command{Code: protocol.GetTopicStats, Version: protocol.Version,
		ExtFields: map[string]string{"topic": topic}}
	switch result := h.brokers.Send(ctx, at, request); {
	case result.Outcome == brokerclient.Responded:
		return true, nil
	case result.Outcome == brokerclient.Rejected && result.Response.Code == protocol.TopicNotExist:
		return false, nil
	default:
		return false, fmt.Errorf("check that the broker does not have topic %q: %w", topic, result.Err())
	}
}
