package fleet

import "namesrv/remoting/protocol"

// ownersOf counts the logical queues of a static topic by their owner, and those without one, like the Java client
// (ClientMetadata.topicRouteData2EndpointsForStaticTopic). The mapping with the later epoch wins a contested queue.
func ownersOf(mappings []*protocol.QueueMapping) (owned map[string]int, ownerless int) {
	if len(mappings) == 0 {
		return nil, 0
	}
	type queue struct {
		scope string
		id    int32
	}
	totals, owners := make(map[string]int32), make(map[queue]*protocol.QueueMapping)
	for _, m := range mappings {
		totals[m.Scope] = max(totals[m.Scope], m.TotalQueues)
		for _, ids := range m.CurrIDs {
			if q := (queue{m.Scope, ids.Logic}); owners[q] == nil || owners[q].Epoch <= m.Epoch {
				owners[q] = m
			}
		}
	}
	for _, total := range totals {
		ownerless += int(total)
	}
	owned = make(map[string]int, len(mappings))
	for q, m := range owners {
		if q.id >= 0 && q.id < totals[q.scope] {
			owned[m.BrokerName]++
			ownerless--
		}
	}
	return owned, ownerless
}

// logicalBelow counts the logical queues of a broker whose ID is below a limit.
func logicalBelow(mappings []*protocol.QueueMapping, broker string, limit int) (count int) {
	for _, m := range mappings {
		for _, ids := range m.CurrIDs {
			if m.BrokerName == broker && int(ids.Logic) < limit {
				count++
			}
		}
	}
	return count
}
