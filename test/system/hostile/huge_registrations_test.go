//go:build system || long

package hostile

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestHugeRegistrations promises that huge registrations cannot exhaust the memory of a container, neither when they
// arrive nor when a server loads them after a restart. The test first sends registrations with too many topics, which
// the servers refuse. Then it sends registrations of the allowed size until the servers accept no more.
func TestHugeRegistrations(t *testing.T) {
	t.Setenv("GOMEMLIMIT", composeGoLimit)
	c := harness.StartCluster(t)
	for i, tooMany := range []*rocketmq.Frame{rocketmq.HugeRegistration(0, 1_200_000, "%d-%07d"), rocketmq.HugeRegistration(1, 1_200_000, "%d-%07d"), rocketmq.HugeRegistration(2, 2_000_000, "t")} {
		const remark = "more than 100000 topics"
		if response := registerWithReader(t, c.Nodes[i%2], tooMany); response.Code != rocketmq.SystemError || !strings.Contains(response.Remark, remark) {
			t.Fatalf("answered with %d %q, want an error with %q", response.Code, response.Remark, remark)
		}
	}
	accepted := fillTables(t, c)
	checkMemory(t, fmt.Sprintf("with %d large brokers", accepted), c.Nodes...)

	c.Kill()
	harness.StartAll(t, c)
	harness.Put(t, c.Nodes[0].Client, "after", "the restart")
	checkMemory(t, "after the restart", c.Nodes...)
}

// fillTables registers brokers with as many topics as allowed until the servers refuse more data. The topic names are
// long, so that a few brokers are enough. It returns the number of accepted registrations.
func fillTables(t *testing.T, c *harness.Cluster) (accepted int) {
	t.Helper()
	const full = "raise maxTableBytes"
	for ; accepted < 50; accepted++ {
		n, broker := c.Nodes[accepted%len(c.Nodes)], rocketmq.HugeRegistration(accepted, 100_000, "%d-%07d"+strings.Repeat("x", 190))
		var response *rocketmq.Frame
		harness.Eventually(t, 2*time.Minute, broker.Fields["brokerName"]+" is accepted or refused", func() error {
			response = registerWithReader(t, n, broker)
			if response.Code != rocketmq.Success && !strings.Contains(response.Remark, full) {
				// The registration can fail because the cluster is electing a leader. In this case, repeat it.
				return fmt.Errorf("code %d %q", response.Code, response.Remark)
			}
			return nil
		})
		if response.Code != rocketmq.Success {
			return accepted
		}
	}
	t.Fatal("50 brokers do not fill the tables")
	return accepted
}

// registerWithReader sends a registration and returns the response. While it waits for the response, another client sends
// route queries, which the server must answer.
func registerWithReader(t *testing.T, n *harness.Node, frame *rocketmq.Frame) *rocketmq.Frame {
	t.Helper()
	type result struct {
		response *rocketmq.Frame
		err      error
	}
	ctx, reader := harness.Context(t, time.Minute), harness.Dial(t, n.Client)
	broker := harness.Dial(t, n.Client) // this connection stays open, because a broker that disconnects is removed
	done := make(chan result, 1)
	go func() {
		response, err := broker.Call(ctx, frame)
		done <- result{response, err}
	}()
	for {
		if _, err := reader.Call(ctx, rocketmq.ClusterInfo()); err != nil {
			t.Fatalf("a read during the registration of %s: %v", frame.Fields["brokerName"], err)
		}
		select {
		case got := <-done:
			if got.err != nil {
				t.Fatal(got.err)
			}
			return got.response
		case <-time.After(20 * time.Millisecond):
		}
	}
}
