//go:build system || long

package faults

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	slowMbit    = 20
	slowBrokers = 10
	slowTopics  = 10_000 // number of topics of each broker
)

// TestCatchUpOverASlowLink promises that a follower that was down catches up over a link of 20 Mbit/s, and needs little
// more time than the transfer of the data. The leader sends at most one snapshot, and no election happens.
func TestCatchUpOverASlowLink(t *testing.T) {
	turns := harness.ShortOrLong(3, 30)
	c, network := harness.StartNetworkCluster(t)
	leader, followers := harness.Leader(t, c)
	slow := followers[0]
	host := hostNumbers(c, slow)[0]
	harness.NeedFault(t, network.Slow(host, slowMbit))
	slow.Kill()
	began := time.Now()
	brokers := registerLarge(t, c.Clients(slow), turns)
	t.Logf("%d registrations of %d topics each took %v", turns*slowBrokers, slowTopics, harness.Since(began))

	term, last := harness.Metric(t, leader, harness.MetricTerm), harness.Metric(t, leader, harness.MetricLogIndex)
	entries := last - lastIndexOnDisk(t, slow)
	received := receivedBytes(t, network, host)
	began = time.Now()
	harness.Launch(t, slow)
	harness.Eventually(t, 9*time.Minute, "the follower has caught up", func() error {
		applied, err := slow.Metric(t.Context(), harness.MetricAppliedIndex)
		if err == nil && applied < last {
			err = fmt.Errorf("log entry %v of %v applied", applied, last)
		}
		return err
	})
	took := time.Since(began)
	received = receivedBytes(t, network, host) - received
	snapshots := strings.Count(harness.Log(t, slow), "Installed remote snapshot")
	t.Logf("%s caught up with %v log entries in %v: %.1f MB over the link (%.1f of %d Mbit/s), %d snapshots",
		slow.ID, entries, took.Round(time.Millisecond), received/1e6, received*8/1e6/took.Seconds(), slowMbit, snapshots)
	if snapshots > 1 {
		t.Errorf("%d snapshots were sent, want at most one", snapshots)
	}
	if now := harness.Metric(t, leader, harness.MetricTerm); now != term {
		t.Errorf("the term grew from %v to %v: there was an election", term, now)
	}
	if limit := 3*time.Duration(received*8/slowMbit/1e6*float64(time.Second)) + 15*time.Second; took > limit {
		t.Errorf("the follower took %v, want at most %v for this amount of data", took, limit)
	}
	for _, b := range brokers {
		harness.Eventually(t, 10*time.Second, "the last registration of "+b.Broker, func() error {
			response, err := harness.Try(t, slow.Client, rocketmq.RouteOf(b.Topics[0]))
			if err != nil {
				return err
			}
			return harness.Contains(response.Body, fmt.Sprintf(`"readQueueNums":%d,`, b.Queues))
		})
	}
}

// registerLarge registers brokers with many topics. All brokers register at the same time, each of them several times.
// Each registration changes the number of queues of one topic. The result is the last registration of each broker.
func registerLarge(t *testing.T, addrs []string, turns int) []rocketmq.Registration {
	t.Helper()
	var wg sync.WaitGroup
	brokers := make([]rocketmq.Registration, slowBrokers)
	for i := range brokers {
		conn := harness.Dial(t, addrs[i%len(addrs)])
		wg.Go(func() {
			b := largeBroker(i)
			for turn := range turns {
				b.Counter, b.Queues = int64(turn+1), turn%16+1
				if err := rocketmq.ErrorOf(conn.Call(harness.Context(t, 30*time.Second), b.Frame())); err != nil {
					t.Errorf("registration %d of %s: %v", turn, b.Broker, err)
					return
				}
			}
			brokers[i] = b
		})
	}
	wg.Wait()
	return brokers
}

// largeBroker returns a registration with many topics, whose names do not compress well.
func largeBroker(i int) rocketmq.Registration {
	name := fmt.Sprintf("large-%d", i)
	b := rocketmq.Registration{Cluster: "large", Broker: name, Addr: fmt.Sprintf("239.9.202.%d:10911", i+1), TimeoutMS: time.Hour.Milliseconds()}
	for topic := range slowTopics {
		mixed := uint64(i*slowTopics+topic+1) * 0x9e3779b97f4a7c15
		b.Topics = append(b.Topics, fmt.Sprintf("%s-orders-%05d-%08x", name, topic, uint32(mixed>>32)))
	}
	return b
}

func receivedBytes(t *testing.T, network *harness.Network, host int) float64 {
	t.Helper()
	n, err := network.Received(host)
	if err != nil {
		t.Fatal(err)
	}
	return float64(n)
}

func lastIndexOnDisk(t *testing.T, n *harness.Node) float64 {
	t.Helper()
	log := harness.OpenLog(t, n)
	defer log.Close()
	return float64(harness.LastEntry(t, log).Index)
}

// hostNumbers returns the numbers of the simulated hosts on which the given peers run.
func hostNumbers(c *harness.Cluster, nodes ...*harness.Node) (numbers []int) {
	for _, n := range nodes {
		numbers = append(numbers, slices.Index(c.Nodes, n))
	}
	return numbers
}
