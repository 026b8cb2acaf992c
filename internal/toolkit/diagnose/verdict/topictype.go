package verdict

import (
	"slices"
	"strings"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// TypeOf returns a topic's message type, in the format of [api.TopicType]. Brokers without a type are ignored if
// another broker has one.
func TypeOf(t *fsm.Topic) string {
	var names []string
	hasUnknown := len(t.Queues) == 0
	for i, q := range t.Queues {
		if i > 0 && q.Traits.Type == t.Queues[i-1].Traits.Type {
			continue
		}
		hasUnknown = hasUnknown || q.Traits.Type == protocol.TypeUnknown
		if name := q.Traits.Type.String(); q.Traits.Type.IsSet() && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	switch {
	case len(names) > 0:
		slices.Sort(names)
		return strings.Join(names, ",")
	case hasUnknown:
		return api.Unknown
	}
	return protocol.TypeNone.String()
}

// IsOrdered reports whether a topic has an order configuration, or the order flag on any broker.
func IsOrdered(state *fsm.State, t *fsm.Topic) bool {
	_, isConfigured := state.KV(fsm.OrderNamespace, t.Name)
	hasFlag := func(q *fsm.QueueEntry) bool { return q.Traits.Order == protocol.Ordered }
	return isConfigured || slices.ContainsFunc(t.Queues, hasFlag)
}
