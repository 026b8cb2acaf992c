package fsm

import (
	"slices"

	"namesrv/remoting/protocol"
)

// IsKeyed reports whether a topic is known to depend on message order: it has the type FIFO, the order flag, or an entry
// in [OrderNamespace]. Its producers hash keys over its queues, so a change of the queues reorders messages.
func (s *State) IsKeyed(t *Topic) bool {
	_, isConfigured := s.KV(OrderNamespace, t.Name)
	return isConfigured || slices.ContainsFunc(t.Queues, func(q *QueueEntry) bool {
		return q.Traits.Type == protocol.TypeFIFO || q.Traits.Order == protocol.Ordered
	})
}
