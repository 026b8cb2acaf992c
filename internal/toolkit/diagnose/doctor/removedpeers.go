package doctor

import (
	"slices"
	"strings"

	"namesrv/fsm/history"
)

// The titles of the events that record a removal end with these texts.
const (
	WasRemoved  = "was removed from the cluster"
	ToldToLeave = "was asked to leave the cluster"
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
		} else if strings.HasSuffix(e.Title, WasRemoved) || strings.HasSuffix(e.Title, ToldToLeave) {
			ids = append(ids, e.Member)
		}
	}
	return ids
}
