package hostile

import (
	"fmt"
	"testing"

	"namesrv/internal/rocketmq"
	"namesrv/systemtest/harness"
)

// TestFragmentedHeap promises that a few topics cannot keep the memory of many deleted ones in use. The test uses about
// a quarter of the usual memory limit, and of the space in the tables.
func TestFragmentedHeap(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "256MiB")
	const page, maxMemory = 8 << 10, 350
	n := harness.StartNode(t, "n1")
	c := harness.Dial(t, n.Client)
	for _, size := range []int{1024, 896, 768, 704, 640, 576, 512, 480, 448, 416} { // size classes of Go's allocator
		var removals []*rocketmq.Frame
		for broker := range 10 {
			all := rocketmq.Registration{Cluster: "c", Broker: fmt.Sprint(size, "-", broker), Addr: "10.6.6.6:10911", Compressed: true}
			few := all
			few.Broker += "-stays"
			for i := range 4 * mib / size {
				all.Topics = append(all.Topics, fmt.Sprintf("%d%0*d", broker, size-1, i))
				if i%(page/size) == 0 {
					few.Topics = append(few.Topics, all.Topics[i])
				}
			}
			harness.MustCall(t, c, all.Frame())
			harness.MustCall(t, c, few.Frame())
			removals = append(removals, all.Unregister())
		}
		for _, removal := range removals {
			harness.MustCall(t, c, removal)
		}
	}
	if peak := harness.PeakMemory(t, n); peak > maxMemory {
		t.Errorf("the server has used %d MiB, want at most %d", peak, maxMemory)
	}
}
