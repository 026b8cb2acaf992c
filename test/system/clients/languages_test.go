//go:build system || long

package clients

import (
	"context"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestClientsOfOtherLanguages promises that the clients for Java and Node and the RocketMQ proxy can use the cluster.
// The subtests share two brokers that compress their registrations.
func TestClientsOfOtherLanguages(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedProxy(t)
	harness.NeedJava(t, rocketmq.V497)
	c := harness.StartCluster(t)
	addrs := c.Clients()
	brokers := harness.StartBrokers(t,
		rocketmq.BrokerConfig{Name: "compressed", NameServers: addrs, Properties: []string{"compressedRegister=true"}},
		rocketmq.BrokerConfig{Name: "compressed-old", Cluster: "old", NameServers: addrs, Properties: []string{"compressedRegister=true"}, Version: rocketmq.V497},
	)
	for _, b := range brokers {
		t.Run("registration of "+b.Name, func(t *testing.T) { checkTopics(t, addrs, b) })
	}
	topic := harness.TopicOf(brokers[0])
	for _, client := range javaClients {
		t.Run(client.name, func(t *testing.T) { runJavaClient(t, addrs, topic, client) })
	}
	t.Run("Node", func(t *testing.T) {
		harness.NeedNode(t)
		exchangeMessages(t, rocketmq.MessagesInNode, rocketmq.Exchange{NameServers: addrs, Topic: topic, Name: "node"})
	})
	t.Run("proxy", func(t *testing.T) {
		p, err := rocketmq.StartProxy(harness.Context(t, 2*time.Minute), "DefaultCluster", t.TempDir(), addrs...)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Kill)
		exchangeMessages(t, rocketmq.MessagesInJava, rocketmq.Exchange{NameServers: []string{p.Addr}, Topic: topic, Name: "proxy"})
	})
}

// checkTopics checks that every peer returns the route of a system topic and of a new topic of the broker.
func checkTopics(t *testing.T, addrs []string, b *rocketmq.Broker) {
	harness.CreateTopic(t, b, harness.TopicOf(b))
	for _, addr := range addrs {
		for _, topic := range []string{harness.TopicOf(b), "SCHEDULE_TOPIC_XXXX"} {
			harness.Eventually(t, time.Second, topic+" at "+addr, func() error {
				return harness.Contains(harness.Query(t, addr, rocketmq.RouteOf(topic)).Body, b.Addr)
			})
		}
	}
}

// javaClient describes a configuration of the Java client: whether it uses TLS, and in which format it sends headers.
type javaClient struct {
	name    string
	options []string // command line options for the JVM
	kind    string   // expected encryption and header format of the connections to name servers, such as kindTLS
}

var javaClients = []javaClient{
	{"Java with JSON", nil, kindJSON},
	{"Java with binary headers", []string{"-Drocketmq.serialize.type=ROCKETMQ"}, kindBinary},
	{"Java with JSON over TLS", []string{"-Dtls.enable=true"}, kindTLS},
	{"Java with binary headers over TLS", []string{"-Drocketmq.serialize.type=ROCKETMQ", "-Dtls.enable=true"}, kindTLS},
}

// runJavaClient runs a Java client, and checks that all its connections to name servers are of the expected kind, such
// as kindTLS.
func runJavaClient(t *testing.T, addrs []string, topic string, client javaClient) {
	relays, kinds := countConnections(t, addrs)
	exchangeMessages(t, rocketmq.MessagesInJava, rocketmq.Exchange{
		NameServers: relays, Topic: topic, Name: strings.ReplaceAll(client.name, " ", "-"), Options: client.options,
	})
	if counts := kinds(); counts[client.kind] == 0 || len(counts) != 1 {
		t.Errorf("connections by kind: %v, want only %s", counts, client.kind)
	}
}

// Kinds of connections to a name server. With TLS, the header format is unknown, because it is encrypted.
const (
	kindTLS    = "TLS"
	kindJSON   = "JSON headers"
	kindBinary = "binary headers"
)

// countConnections starts a relay in front of each name server, and returns the addresses of the relays. The returned
// function reports how many connections of each kind, such as kindTLS, the relays have received.
func countConnections(t *testing.T, addrs []string) (relays []string, kinds func() map[string]int) {
	const (
		tlsHandshake = 0x16 // first byte of a TLS connection; a frame never begins with this byte
		headerType   = 4    // position of the header type in a frame
		binaryHeader = 1    // header type of frames with a binary header
	)
	var mu sync.Mutex // guards counts
	counts := map[string]int{}
	for _, addr := range addrs {
		relays = append(relays, harness.StartInspector(t, addr, func(first []byte) {
			kind := kindJSON
			switch {
			case first[0] == tlsHandshake:
				kind = kindTLS
			case first[headerType] == binaryHeader:
				kind = kindBinary
			}
			mu.Lock()
			defer mu.Unlock()
			counts[kind]++
		}).Addr)
	}
	return relays, func() map[string]int {
		mu.Lock()
		defer mu.Unlock()
		return maps.Clone(counts)
	}
}

// exchangeMessages runs a client program that sends messages and consumes them, and checks that none is lost.
func exchangeMessages(t *testing.T, client func(context.Context, rocketmq.Exchange) (string, error), e rocketmq.Exchange) {
	t.Helper()
	e.Count = 50
	out, err := client(harness.Context(t, 4*time.Minute), e)
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	harness.CheckWords(t, out, "all consumed")
}
