//go:build system || long

package hostile

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// Memory limits of a peer. They must be the same as in docker-compose.yml.
const (
	composeGoLimit = "800MiB" // environment variable GOMEMLIMIT of the peer
	composeMemory  = 1024     // memory limit of the container in MiB
)

// TestClientsThatHoldMemory promises that clients cannot exhaust the memory of a server if they do not read their
// answers or do not finish their requests. Meanwhile, the server still answers other clients. Afterwards, it
// restarts and accepts a write.
func TestClientsThatHoldMemory(t *testing.T) {
	t.Setenv("GOMEMLIMIT", composeGoLimit)
	n := harness.StartNode(t, "n1")
	fillTopics(t, n)
	good := harness.Dial(t, n.Client)
	harness.MustCall(t, good, rocketmq.PutKV("big", "key", strings.Repeat("v", 3*mib)))
	harness.MustCall(t, good, rocketmq.PutKV("big", "small", "v"))
	list := rocketmq.AllTopics().Encode()
	value := rocketmq.GetKV("big", "key").Encode()
	attacks := []struct {
		name  string
		conns int
		send  []byte
	}{
		{"unread lists", 120, list},
		{"unread values", 100, append(value, value...)},
		{"unfinished requests", 60, frame(16*mib-4, 1*mib, strings.Repeat(" ", 10*mib))},
	}
	for _, a := range attacks {
		t.Run(a.name, func(t *testing.T) {
			for range a.conns {
				go sendOnly(harness.DialTCP(t, n.Client), a.send)
				if _, err := good.Call(harness.Context(t, 10*time.Second), rocketmq.GetKV("big", "small")); err != nil {
					t.Fatalf("a client that reads its answers: %v", err)
				}
			}
			if response, err := harness.Try(t, n.Client, rocketmq.AllTopics()); err != nil || len(response.Body) < 12*mib {
				t.Errorf("a list of topics for another client: %v", err)
			}
			checkMemory(t, "during the attack", n)
		})
	}
	n.Kill()
	harness.Start(t, n)
	harness.Put(t, n.Client, "after", "the restart")
	checkMemory(t, "after the restart", n)
}

// checkMemory fails the test if a server has ever used more memory than the limit of its container in
// docker-compose.yml.
func checkMemory(t *testing.T, when string, nodes ...*harness.Node) {
	t.Helper()
	for _, n := range nodes {
		peak := harness.PeakMemory(t, n)
		t.Logf("%s %s: at most %d MiB", n.ID, when, peak)
		if peak > composeMemory {
			t.Errorf("%s used %d MiB %s, but its container has %d", n.ID, peak, when, composeMemory)
		}
	}
}

// fillTopics registers so many topics that a list of all their names has 12 MiB.
func fillTopics(t *testing.T, n *harness.Node) {
	t.Helper()
	c := harness.Dial(t, n.Client)
	for broker := range 11 {
		r := rocketmq.Registration{Cluster: "hoard", Broker: fmt.Sprint("hoard-", broker), Addr: fmt.Sprintf("239.6.6.%d:10911", broker), Compressed: true}
		for topic := range 10000 {
			r.Topics = append(r.Topics, fmt.Sprintf("hoard-%d-%d-%s", broker, topic, strings.Repeat("t", 100)))
		}
		harness.MustCall(t, c, r.Frame())
	}
}

// sendOnly sends requests and never reads the responses. The receive buffer is small, so that the server has to keep the
// answers in its memory.
func sendOnly(nc net.Conn, b []byte) {
	_ = nc.(*net.TCPConn).SetReadBuffer(4 << 10)
	_, _ = nc.Write(b) // the server may close the connection
}
