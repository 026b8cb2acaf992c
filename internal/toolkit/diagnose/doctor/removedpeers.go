package doctor

import (
	"slices"
	"strings"

	"namesrv/fsm/history"
	"namesrv/internal/membership"
)

// removedPeers returns the node IDs of the peers whose latest membership event is a removal. It ignores the events
// before a recovery, which belong to another cluster.
func removedPeers(events []*history.Event) (ids []string) {
	for _, e := range events {
		if e.Kind != history.Member {
			continue
		}
		ids = slices.DeleteFunc(ids, func(id string) bool { return id == e.Member })
		if strings.HasPrefix(e.Title, "the cluster was recovered") {
			ids = nil
		} else if strings.HasSuffix(e.Title, membership.WasRemoved) || strings.HasSuffix(e.Title, membership.ToldToLeave) {
			ids = append(ids, e.Member)
		}
	}
	return ids
}
