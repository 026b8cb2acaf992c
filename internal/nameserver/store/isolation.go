package store

import "namesrv/admin/api"

// DescribeIsolation adds what clients get from this peer to the state that its Raft node reports. It returns nil for nil.
func (t *Tables) DescribeIsolation(isolated *api.Isolation, reads LeaderlessReads) *api.Isolation {
	if isolated == nil {
		return nil
	}
	described := *isolated
	described.Refuses = reads == ServeNothing
	described.SetDiffering(t.Overlay.Differences())
	return &described
}
