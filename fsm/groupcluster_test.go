package fsm

import (
	"fmt"
	"testing"
)

func TestClusterOfGroup(t *testing.T) {
	type step struct {
		id            int64
		cluster, want string
	}
	for name, tc := range map[string]struct {
		level int
		steps []step
	}{
		"rename, slave first":  {10, []step{{0, "a", "a"}, {1, "a", "a"}, {1, "b", "a"}, {0, "b", "b"}}},
		"rename, master first": {10, []step{{0, "a", "a"}, {1, "a", "a"}, {0, "b", "b"}, {1, "a", "b"}, {1, "b", "b"}}},
		"slave starts first":   {10, []step{{1, "b", "b"}, {0, "a", "a"}, {1, "b", "a"}}},
		"DLedger candidate":    {10, []step{{0, "a", "a"}, {-1, "b", "a"}}},
		"without a master":     {10, []step{{2, "a", "a"}, {1, "b", "a"}, {2, "b", "b"}}},
		"version 8":            {8, []step{{0, "a", "a"}, {1, "b", "b"}, {0, "a", "a"}}},
	} {
		state := emptyState()
		for i, s := range tc.steps {
			r := reg("x", s.id, fmt.Sprint("host", s.id), atLevel(tc.level))
			r.Cluster = s.cluster
			state, _ = state.Register(r, uint64(i+1))
			if got := state.BrokerGroup("x").Cluster; got != s.want {
				t.Errorf("%s, step %d: the group is in cluster %s, want %s", name, i, got, s.want)
			}
		}
	}
}
