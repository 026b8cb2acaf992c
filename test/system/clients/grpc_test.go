//go:build long

package clients

import (
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestGRPCClient promises that the gRPC client for Java can send and receive messages through a RocketMQ proxy that gets
// its routes from the cluster.
func TestGRPCClient(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedGRPCClient(t)
	const topic = "over-grpc"
	addrs := harness.StartCluster(t).Clients()
	harness.StartBroker(t, rocketmq.BrokerConfig{
		Name: "broker-a", NameServers: addrs, Topics: []string{topic},
		Properties: []string{"timerWheelEnable=true"}, // otherwise the broker refuses the POP requests of gRPC consumers
	})
	p, err := rocketmq.StartProxy(harness.Context(t, 3*time.Minute), "DefaultCluster", t.TempDir(), addrs...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	exchangeMessages(t, rocketmq.MessagesOverGRPC, rocketmq.Exchange{NameServers: []string{p.GRPC}, Topic: topic, Name: "grpc"})
}
