package cluster

import (
	"maps"
	"slices"
	"sync"
	"time"

	"namesrv/cluster/internal/health"
)

type linkWatch struct {
	mu     sync.Mutex
	narrow map[string]time.Time
}

func (w *linkWatch) setNarrow(node string, is bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.narrow == nil {
		w.narrow = make(map[string]time.Time)
	}
	if delete(w.narrow, node); is {
		w.narrow[node] = time.Now()
	}
}

// NarrowLinks returns the sorted node IDs of the voters to which small requests have lately passed, but large ones have not.
func (n *Node) NarrowLinks() (nodes []string) {
	n.narrow.mu.Lock()
	defer n.narrow.mu.Unlock()
	maps.DeleteFunc(n.narrow.narrow, func(_ string, at time.Time) bool { return time.Since(at) > health.TroubleTime })
	return slices.Sorted(maps.Keys(n.narrow.narrow))
}
