//go:build system || long

package hosts

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestGracefulStopKeepsServing restarts each peer under a Java client that looks up four routes a second. This
// client never pauses, so the peer closes its connection when the wait is over. Only a query sent just then may fail.
func TestGracefulStopKeepsServing(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default)
	harness.ParallelJVMs(t)
	const waitSeconds = 2
	settings := fmt.Sprint("enableShutdownGracefully=true\nshutdownWaitTimeSeconds=", waitSeconds)
	c := harness.StartCluster(t, "-c", harness.WriteFile(t, "namesrv.conf", settings))
	brokers := harness.Registrations("probed", 1, 10*time.Minute)
	for i := range 1000 {
		brokers[0].Topics = append(brokers[0].Topics, fmt.Sprint("probe-", i))
	}
	harness.StartFleet(t, c, brokers, time.Second, c.Clients()...)
	harness.AwaitBrokers(t, c.Nodes[0], startLimit, brokers...)
	probe, err := rocketmq.StartJavaProbe(t.Context(), rocketmq.Probe{NameServers: strings.Join(c.Clients(), ";"), Topic: "probe", Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer probe.Kill()
	results := func() [][]string {
		return regexp.MustCompile(`look-up (\d+) (.*)\n`).FindAllStringSubmatch(probe.Stdout(), -1)
	}
	awaitMore := func() {
		before := len(results())
		harness.Eventually(t, startLimit, "more look-ups", func() error {
			if len(results()) < before+4 {
				return fmt.Errorf("the client has printed: %s", probe.Stdout())
			}
			return nil
		})
	}
	awaitMore()
	warm := len(results())                 // a JVM that starts on a busy machine can miss its own time limits
	waitEnds := make(map[string]time.Time) // by the peer's client address
	for _, n := range c.Nodes {
		waitEnds[n.Client] = time.Now().Add(waitSeconds * time.Second)
		n.Stop()
		awaitMore()
		harness.Start(t, n)
		harness.AwaitReady(t, n)
	}
	for _, r := range results()[warm:] {
		if r[2] == "ok" {
			continue
		}
		_, peer, _ := strings.Cut(strings.TrimSuffix(r[2], "> failed"), "send request to </")
		failed, _ := strconv.ParseInt(r[1], 10, 64)
		waitEnd, isFirstAtPeer := waitEnds[peer]
		delete(waitEnds, peer)
		if !isFirstAtPeer || failed < waitEnd.UnixMilli() {
			t.Error(r[0])
		}
	}
}
