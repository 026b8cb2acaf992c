//go:build long

package clients

import (
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestGRPCClientAtTheNameServer gives the real gRPC client the name server's port instead of a proxy's.
func TestGRPCClientAtTheNameServer(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedGRPCClient(t)
	n := harness.StartNode(t, "n1")
	exchange := rocketmq.Exchange{NameServers: []string{n.Client}, Topic: "orders", Name: "grpc", Count: 1}
	if _, err := rocketmq.MessagesOverGRPC(harness.Context(t, 3*time.Minute), exchange); err == nil {
		t.Fatal("the client has sent messages")
	}
	_, report, _ := harness.Command(t, n, "doctor")
	harness.CheckWords(t, report, "refuses connections from 127.0.0.1", "used gRPC", "RocketMQ proxy")
}

// TestProxyWithTheWrongCluster starts the real proxy with a cluster name that no broker has.
func TestProxyWithTheWrongCluster(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedProxy(t)
	n := harness.StartNode(t, "n1")
	harness.StartBroker(t, rocketmq.BrokerConfig{Name: "broker-a", Cluster: "production", NameServers: []string{n.Client}})
	if p, err := rocketmq.StartProxy(harness.Context(t, 3*time.Minute), "prod", t.TempDir(), n.Client); err == nil {
		p.Kill()
		t.Fatal("the proxy has started")
	}
	for _, topic := range []string{"prod", "DefaultHeartBeatSyncerTopic"} {
		harness.CheckWords(t, harness.MustCommand(t, n, "topic", "explain", topic), "rocketMQClusterName", "production")
	}
}
