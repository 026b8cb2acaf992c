package hostile

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"namesrv/internal/rocketmq"
	"namesrv/systemtest/harness"
)

// TestFragmentedTables promises that a server gets its memory back if a client deletes most of its topics, but keeps one
// in each page of memory.
func TestFragmentedTables(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "256MiB")
	n := harness.StartNode(t, "n1")
	conn := harness.Dial(t, n.Client)
	brokers := registerLongNames(t, conn)
	keeper := rocketmq.Registration{Cluster: "hostile", Broker: "keeper", Addr: "127.0.0.1:1", Compressed: true}
	for _, b := range brokers {
		for i := 0; i < len(b.Topics); i += 8 {
			keeper.Topics = append(keeper.Topics, b.Topics[i])
		}
	}
	harness.MustCall(t, conn, keeper.Frame())
	for _, b := range brokers {
		harness.MustCall(t, conn, b.Unregister())
	}
	harness.Eventually(t, time.Minute, "a compaction", func() error {
		makeGarbage(t, conn)
		return harness.Contains([]byte(harness.Log(t, n)), "tables compacted")
	})
	if queues := harness.Queues(t, n, keeper.Topics[0]); queues != 8 {
		t.Errorf("a topic has %d queues after the compaction, want 8", queues)
	}
}

// TestShortMemory promises that a server whose memory is almost used up keeps fewer connections open, but not at the cost of
// a broker.
func TestShortMemory(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "240MiB") // normally enough for 2,560 connections
	n := harness.StartNode(t, "n1")
	conn := harness.Dial(t, n.Client)
	brokers := registerLongNames(t, conn)
	for range 1000 {
		harness.DialTCP(t, n.Client)
	}
	harness.Eventually(t, time.Minute, "fewer connections", func() error {
		makeGarbage(t, conn)
		if open := harness.Metric(t, n, "namesrv_connections"); open != 640 {
			return fmt.Errorf("%v are open, want 640", open)
		}
		return nil
	})
	harness.MustCall(t, conn, brokers[0].Heartbeat())
	harness.CheckWords(t, harness.Log(t, n), "memory is almost used up")
}

// makeGarbage brings the next garbage collection of the server closer. Only a collection shows how much memory is in use.
func makeGarbage(t *testing.T, conn *rocketmq.Conn) {
	_, _ = conn.Call(t.Context(), rocketmq.PutKV("big", "key", strings.Repeat("v", mib))) // a busy server may refuse the request
}

// registerLongNames registers brokers whose topic names take 140 MB together.
func registerLongNames(t *testing.T, conn *rocketmq.Conn) (brokers []rocketmq.Registration) {
	t.Helper()
	for broker := range 28 {
		b := rocketmq.Registration{Cluster: "hostile", Broker: fmt.Sprint("b", broker), Addr: "127.0.0.1:1", Compressed: true}
		for topic := range 5000 {
			b.Topics = append(b.Topics, fmt.Sprintf("%02d-%04d-%s", broker, topic, strings.Repeat("x", 992)))
		}
		harness.MustCall(t, conn, b.Frame())
		brokers = append(brokers, b)
	}
	return brokers
}
