package e2e

import (
	"context"
	"math/rand/v2"
	"slices"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/toolkit/diagnose/fleet"
)

// checkPreviews runs random commands, and compares what each has done with its preview.
func (s *playedFleet) checkPreviews(seed uint64) {
	random := rand.New(rand.NewPCG(seed, 1))
	for range 8 {
		before := s.model()
		op, run := s.randomCommand(random)
		preview, previewErr := s.admin.Preview(s.t.Context(), op)
		if digestOf(s, before) != digestOf(s, s.model()) {
			s.t.Errorf("the preview of %+v has changed the tables", op)
		}
		err := run(s.t.Context())
		if err != nil { // for example, because the broker is not registered
			continue
		}
		if previewErr != nil {
			s.t.Errorf("%+v works, but not its preview: %v", op, previewErr)
		}
		preview.Ordered, preview.Unknown = slices.Sorted(slices.Values(append(preview.Ordered, preview.Unknown...))), nil
		if diff := cmp.Diff(s.effect(op, before, s.model()), preview, cmpopts.EquateEmpty()); diff != "" {
			s.t.Errorf("%+v (-effect +preview):\n%s", op, diff)
		}
	}
}

func digestOf(s *playedFleet, m *fleet.Model) string { return must(m.State().Digest())(s.t) }

func (s *playedFleet) randomCommand(random *rand.Rand) (api.Operation, func(context.Context) error) {
	g, topic := s.Groups[random.IntN(len(s.Groups))], s.Topics[random.IntN(len(s.Topics))]
	addr := g.Members[random.IntN(len(g.Members))].Addr
	order := []string{g.Name + ":2", g.Name + ":16", g.Name}[random.IntN(3)]
	isEnabled := []string{"true", "false"}[random.IntN(2)]
	operations := []api.Operation{
		{Action: api.ActionDrain, Name: g.Name}, {Action: api.ActionUndrain, Name: g.Name},
		{Action: api.ActionWipeWrite, Name: g.Name}, {Action: api.ActionAddWrite, Name: g.Name},
		{Action: api.ActionForgetTopics, Name: g.Name}, {Action: api.ActionEvict, Name: addr},
		{Action: api.ActionDeleteTopic, Name: topic}, {Action: api.ActionSetOrder, Name: topic, Value: order},
		{Action: api.ActionSetOrder, Name: topic}, {Action: api.ActionEnableOrder, Value: isEnabled},
	}
	op := operations[random.IntN(len(operations))]
	return op, func(ctx context.Context) error { return s.run(ctx, op) }
}

func (s *playedFleet) run(ctx context.Context, op api.Operation) (err error) {
	switch op.Action {
	case api.ActionDrain:
		_, err = s.admin.Drain(ctx, op.Name)
	case api.ActionUndrain:
		err = s.admin.Undrain(ctx, op.Name)
	case api.ActionWipeWrite:
		_, err = s.admin.WipeWrite(ctx, op.Name)
	case api.ActionAddWrite:
		_, err = s.admin.AddWrite(ctx, op.Name)
	case api.ActionForgetTopics:
		_, err = s.admin.ForgetLostTopics(ctx, op.Name)
	case api.ActionEvict:
		_, err = s.admin.Evict(ctx, op.Name, "")
	case api.ActionDeleteTopic:
		err = s.admin.DeleteTopic(ctx, op.Name, "")
	case api.ActionEnableOrder:
		err = s.admin.SetSettings(ctx, map[string]string{"orderMessageEnable": op.Value})
	case api.ActionSetOrder:
		if op.Value == "" {
			return s.admin.DeleteKV(ctx, fsm.OrderNamespace, op.Name)
		}
		err = s.admin.PutKV(ctx, fsm.OrderNamespace, op.Name, op.Value)
	}
	return err
}

// effect compares each topic in two models, without the shortcuts of a preview. It lists all moved keys as ordered.
func (s *playedFleet) effect(op api.Operation, before, after *fleet.Model) (effect api.Preview) {
	for _, name := range s.Topics {
		old, now := before.Topic(name), after.Topic(name)
		isRemovedOnPurpose := now.Kind == fleet.Missing && (op.Action == api.ActionDeleteTopic || op.Action == api.ActionForgetTopics)
		if old.Kind == fleet.Missing || isRemovedOnPurpose {
			continue
		}
		oldSends, oldReads := failingQueues(old)
		sends, reads := failingQueues(now)
		record := func(was, is fleet.Extent, moreFail bool, none, some *[]string) {
			switch {
			case is == fleet.None && was > is:
				*none = append(*none, name)
			case is == fleet.Some && (was > is || was == is && moreFail):
				*some = append(*some, name)
			}
		}
		record(old.Send.Extent, now.Send.Extent, sends > oldSends, &effect.Unwritable, &effect.PartlyWritable)
		record(old.Read.Extent, now.Read.Extent, reads > oldReads, &effect.Unreadable, &effect.PartlyReadable)
		movesKeys := len(old.Targets) > 0 && len(now.Targets) > 0 && !slices.Equal(old.Targets, now.Targets)
		if movesKeys && (s.mayHaveKeys(before, name) || s.mayHaveKeys(after, name)) {
			effect.Ordered = append(effect.Ordered, name)
		}
	}
	return effect
}

// mayHaveKeys is true for the generated topics that are ordered. They have no message type, which is known.
func (s *playedFleet) mayHaveKeys(m *fleet.Model, name string) bool {
	t := m.State().Topic(name)
	return t != nil && m.State().IsKeyed(t)
}

func failingQueues(t fleet.Topic) (sends, reads int) {
	for _, p := range t.Parts {
		sends, reads = sends+p.Send.Used-p.Send.Working, reads+p.Read.Used-p.Read.Working
	}
	return sends, reads
}
