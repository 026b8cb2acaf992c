//go:build system || long

package operations

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/user"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/goclient"
	"namesrv/test/system/harness"
)

// join joins a new server to the cluster and waits until it serves clients.
func join(t *testing.T, at, newcomer *harness.Node) {
	t.Helper()
	harness.Eventually(t, 20*time.Second, newcomer.ID+" listens", func() error {
		c, err := net.DialTimeout("tcp", newcomer.Peer, time.Second)
		if err != nil {
			return err
		}
		return c.Close()
	})
	harness.MustCommand(t, at, "cluster", "join", newcomer.ID, newcomer.Peer)
	if err := newcomer.AwaitStart(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// balancer is an HTTP load balancer in front of all peers. Brokers and clients request the addresses of the name
// servers from it, and each of them uses a different URL path. The balancer stores its last response for each path. The
// test can therefore see which addresses a broker or client has received.
type balancer struct {
	host string // address of the load balancer as HOST:PORT

	mu        sync.Mutex        // guards the fields below
	peers     []string          // addresses of the peers' HTTP ports, tried in this order
	responses map[string]string // last response for each URL path, by the last part of the path
}

func startBalancer(t *testing.T, peers ...string) *balancer {
	t.Helper()
	d := &balancer{peers: peers, responses: map[string]string{}}
	server := httptest.NewServer(d)
	t.Cleanup(server.Close)
	d.host = server.Listener.Addr().String()
	return d
}

// ServeHTTP forwards a request to the first peer that answers it.
func (d *balancer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	d.mu.Lock()
	peers := d.peers
	d.mu.Unlock()
	for _, peer := range peers {
		body, err := fetch(r.Context(), "http://"+peer+r.URL.RequestURI())
		if err != nil {
			continue
		}
		d.mu.Lock()
		d.responses[path.Base(r.URL.Path)] = body
		d.mu.Unlock()
		_, _ = io.WriteString(w, body)
		return
	}
	w.WriteHeader(http.StatusBadGateway)
}

func (d *balancer) setPeers(peers ...string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.peers = peers
}

// lastResponse returns the last response of the load balancer for the URL path /rocketmq/NAME.
func (d *balancer) lastResponse(name string) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.responses[name]
}

func fetch(ctx context.Context, url string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", resp.Status, body)
	}
	return string(body), err
}

const (
	// refreshTime is the time limit until the broker and all clients have requested the list of name servers again.
	// Clients send this request when they start, ten seconds later, and then every two minutes. Brokers send it every
	// ten seconds.
	refreshTime  = 2*time.Minute + 30*time.Second
	newTopicTime = time.Minute // time limit for a message to a new topic while only one peer can be reached
)

// relayedCluster is a cluster with a relay in front of each peer. Brokers and clients get the addresses of the relays
// as the list of name servers, so that the test can disconnect them from a peer.
type relayedCluster struct {
	nodes  []*harness.Node
	relays map[*harness.Node]*harness.Relay
	lb     *balancer
}

func startRelayedCluster(t *testing.T) *relayedCluster {
	t.Helper()
	c := harness.PrepareCluster(t)
	m := &relayedCluster{nodes: slices.Clone(c.Nodes), relays: map[*harness.Node]*harness.Relay{}}
	for _, n := range c.Nodes {
		m.relays[n] = harness.StartRelay(t, n.Client)
		n.AddFlags("--advertise", m.relays[n].Addr)
	}
	harness.StartAll(t, c)
	m.lb = startBalancer(t, m.admins()...)
	return m
}

func (m *relayedCluster) admins() (addrs []string) {
	for _, n := range m.nodes {
		addrs = append(addrs, n.Admin)
	}
	return addrs
}

// nameServers returns the list of name servers for the brokers and clients. It contains the address of the relay in
// front of each current peer.
func (m *relayedCluster) nameServers() string {
	var addrs []string
	for _, n := range m.nodes {
		addrs = append(addrs, m.relays[n].Addr)
	}
	return strings.Join(addrs, ";")
}

// replaceFirst adds a new peer to the cluster. Then it removes the peer that has been a member for the longest time.
func (m *relayedCluster) replaceFirst(t *testing.T, id string) (newcomer *harness.Node) {
	t.Helper()
	newcomer = harness.PrepareNode(t, id, "--bootstrap-expect", "0")
	m.relays[newcomer] = harness.StartRelay(t, newcomer.Client)
	newcomer.AddFlags("--advertise", m.relays[newcomer].Addr)
	harness.Launch(t, newcomer)
	m.nodes = append(m.nodes, newcomer)
	m.lb.setPeers(m.admins()...)
	join(t, m.nodes[1], newcomer)
	m.awaitResponse(t, 10*time.Second, "nsaddr")
	harness.MustCommand(t, m.nodes[2], "cluster", "remove", m.nodes[0].ID)
	harness.AwaitRemoved(t, m.nodes[0])
	m.nodes = m.nodes[1:]
	m.awaitResponse(t, 10*time.Second, "nsaddr")
	return newcomer
}

// awaitResponse waits until the load balancer has answered a request for /rocketmq/NAME with the current list of name
// servers. The broker and each client send such requests from time to time, each with its own NAME. For the NAME
// nsaddr, which none of them uses, awaitResponse sends the request itself.
func (m *relayedCluster) awaitResponse(t *testing.T, limit time.Duration, name string) {
	t.Helper()
	harness.Eventually(t, limit, "the current list for "+name, func() error {
		if name == "nsaddr" {
			if _, err := fetch(t.Context(), "http://"+m.lb.host+"/rocketmq/nsaddr"); err != nil {
				return err
			}
		}
		if got := m.lb.lastResponse(name); got != m.nameServers() {
			return fmt.Errorf("the answer was %s, want %s", got, m.nameServers())
		}
		return nil
	})
}

// TestAddressServer promises that brokers and clients notice when a peer is replaced, if they get their list of name
// servers from an address server. No message is lost meanwhile. After the replacement, the test disconnects the broker
// and the clients from all peers except the new one. A Go client and a Java client must then still be able to send
// messages to a new topic.
//
// Clients request the list when they start, ten seconds later, and then every two minutes. Therefore, the short form
// replaces a peer while only the broker runs. The long form replaces two peers while the clients run, too.
func TestAddressServer(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	g := startRelayedCluster(t)
	b := harness.StartBroker(t, rocketmq.BrokerConfig{Name: "address-server", Properties: []string{
		"fetchNamesrvAddrByAddressServer=true", "rmqAddressServerDomain=" + g.lb.host, "rmqAddressServerSubGroup=broker",
		"registerNameServerPeriod=10000",
	}})
	if err := b.AwaitRegistered(harness.Context(t, time.Minute), g.nodes[0].Client); err != nil {
		t.Fatal(err)
	}
	topic := harness.TopicOf(b)
	harness.CreateTopic(t, b, topic)
	var newcomer *harness.Node
	if !harness.Long() {
		newcomer = g.replaceFirst(t, "n4")
	}
	java, err := rocketmq.StartJavaSender(harness.Context(t, 2*time.Minute), t.TempDir(), topic,
		"-Drocketmq.namesrv.domain="+g.lb.host, "-Drocketmq.namesrv.domain.subgroup=java")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(java.Kill)
	m := goclient.StartWith(t, topic, goResolver(t, g.lb.host))
	sends := m.StartSender(t, topic)

	for _, id := range harness.ShortOrLong([]string{"n4"}, []string{"n4", "n5"}) {
		began := time.Now()
		if harness.Long() {
			newcomer = g.replaceFirst(t, id)
			t.Logf("%s replaced another peer after %v", id, time.Since(began).Round(100*time.Millisecond))
		}
		for _, client := range []string{"broker", "go", "java"} {
			g.awaitResponse(t, refreshTime, client)
			t.Logf("%s got the new list after %v", client, time.Since(began).Round(100*time.Millisecond))
		}
		g.connectOnlyTo(t, newcomer, func() {
			fresh := "only-at-" + id
			harness.Eventually(t, newTopicTime, "route of a new topic at "+id, func() error {
				if err := rocketmq.CreateTopic(harness.Context(t, time.Minute), b.Addr, fresh); err != nil {
					return err
				}
				return harness.Contains(harness.Query(t, newcomer.Client, rocketmq.RouteOf(fresh)).Body, b.Addr)
			})
			harness.Eventually(t, newTopicTime, "a message of the Go client", func() error { return m.Send(t.Context(), fresh, "first") })
			if err := java.SendTo(harness.Context(t, newTopicTime), fresh); err != nil {
				t.Fatalf("a message of the Java client: %v\n%s", err, java.Output())
			}
		})
	}
	sends.Check(t, "Go client", m)
	sent, failed, err := java.Finish(harness.Context(t, 30*time.Second))
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("Java client: %d messages sent, %d failed", sent, failed)
	if failed > 0 {
		t.Error(java.Output())
	}
}

// connectOnlyTo disconnects the brokers and clients from all peers except n. Then it calls the given function, and lets
// them connect to all peers again.
func (m *relayedCluster) connectOnlyTo(t *testing.T, n *harness.Node, do func()) {
	t.Helper()
	for _, other := range m.nodes {
		if other != n {
			m.relays[other].Cut()
			defer m.relays[other].Heal(t)
		}
	}
	do()
}

// goResolver lets a Go client request its name servers from an address server. The client library saves the response in
// the home folder of the user. The test deletes this file at the end.
func goResolver(t *testing.T, host string) primitive.NsResolver {
	t.Helper()
	const instance = "namesrv-systemtest"
	if u, err := user.Current(); err == nil {
		t.Cleanup(func() { os.Remove(filepath.Join(u.HomeDir, "logs/rocketmq-go/snapshot/nameserver_addr-"+instance)) })
	}
	return primitive.NewHttpResolver(instance, "http://"+host+"/rocketmq/go")
}
