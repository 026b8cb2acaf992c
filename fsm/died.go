package fsm

import (
	"slices"

	"namesrv/fsm/history"
)

// Died returns the broker groups whose brokers have all died, and that have not registered again. Each group is
// represented by the event about the removal of its last broker.
//
// The result leaves out groups that a client has unregistered or told the name server to forget. The last event of
// such a group names the peer that received the request. The field Peer is empty if the leader removed a dead broker
// by itself.
//
// The newest event comes first.
func (s *State) Died() (last []*history.Event) {
	seen := make(map[string]bool)
	for _, e := range slices.Backward(s.history.All()) {
		if e.Kind != history.Broker || seen[e.Broker] {
			continue
		}
		seen[e.Broker] = true
		if e.Peer == "" && s.Broker(e.Broker) == nil {
			last = append(last, e)
		}
	}
	return last
}
