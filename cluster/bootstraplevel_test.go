package cluster

import (
	"context"
	"testing"
)

// TestNewClusterStartsAtItsLevel promises that a new cluster has the common level of its founders before its first
// leader does any work, so that no request gets the rules of an older release.
func TestNewClusterStartsAtItsLevel(t *testing.T) {
	for name, supported := range map[string][]uint32{"single server": {3}, "three peers": {5, 3, 4}} {
		t.Run(name, simulated(func(t *testEnv) {
			cfgs, nodes := founders(t)
			if len(supported) == 1 {
				cfgs[0].Single, cfgs[0].Expect, cfgs[0].Join = true, 0, nil
			}
			levels := make(chan uint32, 1)
			for i, level := range supported {
				nodes[i].applier.Level = level
				cfgs[i].Lead = func(_ context.Context, lead Leadership) {
					select {
					case levels <- lead.Node.FeatureLevel():
					default:
					}
				}
				open(t, cfgs[i], nodes[i])
			}
			eventually(t, "a peer leads", func() bool { return len(levels) > 0 })
			if level := <-levels; level != 3 {
				t.Errorf("the first leader began at level %d, want 3", level)
			}
		}))
	}
}
