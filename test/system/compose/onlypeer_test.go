//go:build long

package compose

import (
	"fmt"
	"os"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestOnlyPeerStops interrupts the README's example while its broker knows only ns1.
func TestOnlyPeerStops(t *testing.T) {
	newProject(t)
	demo := readDemo(t)
	shell(t, demo.start+demo.startBroker+demo.listBrokers)
	harness.CheckWords(t, shell(t, printBrokersPeers), "[ns1:9876]")

	survivors := []string{os.Getenv("NS2_PORT"), os.Getenv("NS3_PORT")}
	var topics []string // one for each new client, which expects to consume only its own messages
	for i := range 11 {
		topics = append(topics, fmt.Sprint("minute-", i))
		if err := rocketmq.CreateTopic(harness.Context(t, time.Minute), os.Getenv("BROKER_PORT"), topics[i]); err != nil {
			t.Fatal(err)
		}
		awaitRoute(t, survivors, topics[i], "broker-a")
	}

	compose(t, "stop", "ns1")
	stopped := time.Now()
	poll := time.Tick(time.Second)
	for minute, topic := range topics {
		for ; time.Since(stopped) < time.Duration(minute)*time.Minute; <-poll {
			if err := checkRouteCode(t, survivors, topic, rocketmq.Success); err != nil {
				t.Fatalf("%v after ns1 stopped: %v", harness.Since(stopped), err)
			}
		}
		exchange(t, survivors, topic)
	}

	compose(t, "--profile", "broker", "kill", "broker")
	killed := time.Now()
	harness.Eventually(t, time.Minute, "removal of the killed broker", func() error {
		return checkRouteCode(t, survivors, topics[0], rocketmq.TopicNotExist)
	})
	t.Logf("the routes were gone %v after the broker was killed", harness.Since(killed))
}

func checkRouteCode(t *testing.T, peers []string, topic string, want int) error {
	for _, peer := range peers {
		if got := harness.Query(t, peer, rocketmq.RouteOf(topic)); got.Code != want {
			return fmt.Errorf("route of %s at %s: code %d, want %d", topic, peer, got.Code, want)
		}
	}
	return nil
}
