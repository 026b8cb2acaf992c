package dryrun

import (
	"cmp"
	"slices"

	"namesrv/admin/api"
	"namesrv/internal/toolkit/diagnose/fleet"
)

// unusedBySettings are the reasons for which a group is not meant to get a topic's messages. A wipe is none of them,
// because operators use it like a drain.
var unusedBySettings = []fleet.Reason{fleet.NoQueues, fleet.Forbidden, fleet.Restricted, fleet.NotInOrder}

// Drain returns the topics whose producers fail once a broker group is drained and stopped. Unlike a difference, the
// result is the same before and after the drain. It leaves out system topics, and topics that are configured to accept
// no messages on this group.
func Drain(m *fleet.Model, broker string) (effect api.DrainEffect, err error) {
	state := m.State()
	drained, drainErr := state.After(drainCommand(broker))
	undrained, undrainErr := state.After(undrainCommand(broker))
	if err := cmp.Or(drainErr, undrainErr); err != nil {
		return effect, badRequest(err)
	}
	before, whenDrained, system := m.With(undrained), m.With(drained), state.SystemTopics()
	for name := range state.TopicNamesAt(broker).All() {
		after := whenDrained.Summary(drained.Topic(name))
		isAtRisk := after.Kind == fleet.Static || after.Send.Extent == fleet.None
		if !isAtRisk || system.Has(name) {
			continue
		}
		switch share := before.Topic(name).On(broker).Send; {
		case slices.Contains(unusedBySettings, share.Reason):
		case after.Kind == fleet.Static:
			effect.Static = append(effect.Static, name)
		default:
			effect.Unwritable = append(effect.Unwritable, name)
		}
	}
	return effect, nil
}
