//go:build long

package operations

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestVolumeIsOlderThanAFailOver promises that the real master of real brokers is routed within 35 s, and gets its slave back.
func TestVolumeIsOlderThanAFailOver(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	n := harness.StartNode(t, "single", "-c", harness.WriteFile(t, "namesrv.properties", "enableControllerInNamesrv=true\n"))
	g := harness.StartBrokerGroup(t, 2, []string{n.Client}, []string{n.Client})
	_, real := g.Pair(t)
	before := g.AwaitInSync(t)
	n.Stop()
	setBack := copyVolume(t, n)
	harness.Start(t, n)
	harness.Eventually(t, time.Minute, "the move", func() error {
		if code, _, stderr := harness.Command(t, n, "controller", "elect", g.Name(), strconv.Itoa(3-before.Master)); code != 0 {
			return fmt.Errorf("%s", stderr)
		}
		return nil
	})
	g.AwaitInSync(t)

	n.Stop()
	setBack()
	harness.Start(t, n)
	began := time.Now()
	harness.Eventually(t, 35*time.Second, "the real master", func() error {
		return harness.Contains(harness.Query(t, n.Client, rocketmq.RouteOf(g.Name())).Body, `"0":"`+real.Addr)
	})
	t.Logf("the real master is routed after %v", harness.Since(began))
	if after := g.AwaitInSync(t); after.Addr != real.Addr {
		t.Errorf("the controller has %+v", after)
	}
	g.AwaitMessageAt(t, real, time.Now())
	g.Check(t)
}
