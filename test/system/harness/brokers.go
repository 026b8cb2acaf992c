package harness

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// StartBrokers starts real brokers from a RocketMQ release and waits until each is registered at its name servers. The
// brokers are killed when the test ends, because a normal stop takes ten seconds.
func StartBrokers(t *testing.T, configs ...rocketmq.BrokerConfig) []*rocketmq.Broker {
	t.Helper()
	brokers, errs := make([]*rocketmq.Broker, len(configs)), make([]error, len(configs))
	ctx := Context(t, 6*time.Minute)
	var wg sync.WaitGroup
	for i, config := range configs { // start all brokers at the same time, because each start takes some seconds
		if config.Dir == "" {
			config.Dir = t.TempDir()
		}
		wg.Go(func() {
			if brokers[i], errs[i] = rocketmq.StartBroker(ctx, config); errs[i] == nil {
				t.Cleanup(brokers[i].Kill)
				errs[i] = brokers[i].AwaitRegistered(ctx, config.NameServers...)
			}
		})
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	return brokers
}

// StartBroker starts one real broker from a RocketMQ release, like [StartBrokers].
func StartBroker(t *testing.T, config rocketmq.BrokerConfig) *rocketmq.Broker {
	t.Helper()
	return StartBrokers(t, config)[0]
}

// BrokerKeyFlags returns the flags with which a name server signs its requests to brokers that check keys.
func BrokerKeyFlags(t *testing.T) []string {
	t.Helper()
	key := rocketmq.NameServerKey
	return []string{"--access-keys-file", WriteFile(t, "access.keys", key.Name+" "+key.Secret+"\n"), "--broker-access-key", key.Name}
}

// TopicOf returns a topic name that contains the name of the broker. It replaces dots, which topic names must not
// contain.
func TopicOf(b *rocketmq.Broker) string { return "topic-" + strings.ReplaceAll(b.Name, ".", "_") }

// CreateTopic creates a topic at a broker. The broker then registers the topic at its name servers.
func CreateTopic(t *testing.T, b *rocketmq.Broker, topic string) {
	t.Helper()
	if err := rocketmq.CreateTopic(Context(t, 30*time.Second), b.Addr, topic); err != nil {
		t.Fatal(err)
	}
}
