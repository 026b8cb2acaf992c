//go:build system || long

package views

import (
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/goclient"
	"namesrv/test/system/harness"
)

const (
	topic = "orders"
	count = 20              // number of plain messages of each client, and also of ordered ones
	limit = 3 * time.Minute // time limit for a step of real brokers and clients on a busy machine

	nameServerPort = 19876 // port of the gateway for the name server
	brokerPort     = 30911 // port of the gateway for a broker that declares its address
)

func TestMain(m *testing.M) {
	if err := goclient.ChatIfChild(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// site is a private network with a name server.
type site struct {
	*harness.Site
	inside, outside string // addresses of the name server for the inner hosts and for the outside host
}

// startSite starts a name server with the listener "outside", to which the gateway forwards a port.
func startSite(t *testing.T, innerHosts int) (site, *harness.Node) {
	t.Helper()
	s := site{Site: harness.StartSite(t, innerHosts)}
	s.inside = freeAddr(t, s.Machine)
	listener := freeAddr(t, s.Machine)
	s.outside = s.Forward(t, nameServerPort, listener)
	n := harness.PrepareNode(t, "n1", "--listen", "outside="+listener)
	n.Client = s.inside
	harness.Start(t, n)
	return s, n
}

func freeAddr(t *testing.T, host string) string {
	t.Helper()
	port, err := rocketmq.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}

// broker returns the configuration of a broker on an inner host. It fails the test if the host is not separated from
// the outside.
func (s site) broker(t *testing.T, host int) rocketmq.BrokerConfig {
	t.Helper()
	h := s.Inner[host]
	if s.Outside.HasRoute(h.IP) || h.HasRoute(harness.GatewayHost) || !s.Outside.HasRoute(harness.GatewayHost) {
		t.Fatalf("the gateway does not separate %s from the outside", h.IP)
	}
	return rocketmq.BrokerConfig{
		Name: "broker-a", NameServers: []string{s.inside}, Topics: []string{topic}, Host: h.IP, Netns: h.Netns,
		Properties: []string{"transactionCheckInterval=1000", "transactionTimeOut=1000", "transactionCheckMax=1000"},
	}
}

// declare returns the environment of a broker that the outside reaches at a port of the gateway.
func declare(port int) []string {
	return []string{fmt.Sprintf("ROCKETMQ_ZONE=;outside=%s:%d", harness.GatewayHost, port)}
}

// client is a running [rocketmq.Chat].
type client struct {
	name string
	*process.Process
}

// startInside starts a Java client and a Go client on the last inner host.
func (s site) startInside(t *testing.T, v rocketmq.Version) []client {
	t.Helper()
	return startClients(t, v, rocketmq.Chat{Name: "inside", NameServer: s.inside, Netns: s.Inner[len(s.Inner)-1].Netns})
}

// startOutside starts a Java client and a Go client on the outside host.
func (s site) startOutside(t *testing.T, v rocketmq.Version) []client {
	t.Helper()
	return startClients(t, v, rocketmq.Chat{Name: "outside", NameServer: s.outside, Netns: s.Outside.Netns})
}

func startClients(t *testing.T, v rocketmq.Version, place rocketmq.Chat) (clients []client) {
	t.Helper()
	start := func(language string, run func(rocketmq.Chat) (*process.Process, error)) {
		c := place
		c.Name, c.Topic, c.Count, c.Dir = language+"-"+place.Name, topic, count, t.TempDir()
		p, err := run(c)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Kill)
		clients = append(clients, client{c.Name, p})
	}
	start("java", func(c rocketmq.Chat) (*process.Process, error) { return v.StartJavaChat(t.Context(), c) })
	start("go", goclient.StartChat)
	return clients
}

// checkChat fails the test unless each client receives the messages of all clients, the ordered ones in order, and none
// of an aborted transaction.
func checkChat(t *testing.T, clients []client) {
	t.Helper()
	for _, receiver := range clients {
		for _, sender := range clients {
			var got []string
			harness.Eventually(t, limit, receiver.name+" has the messages of "+sender.name, func() error {
				checkRunning(t, clients)
				got = receiver.receivedFrom(sender)
				for _, want := range slices.Concat(numbered("plain"), numbered("ordered"), []string{"committed", "checked"}) {
					if !slices.Contains(got, want) {
						return fmt.Errorf("%q is missing in %q", want, got)
					}
				}
				return nil
			})
			if slices.Contains(got, "aborted") {
				t.Errorf("%s has received the aborted message of %s", receiver.name, sender.name)
			}
			ordered := slices.DeleteFunc(got, func(text string) bool { return !strings.HasPrefix(text, "ordered ") })
			if !slices.Equal(ordered, numbered("ordered")) {
				t.Errorf("%s has received the messages of %s in the order %q", receiver.name, sender.name, ordered)
			}
		}
	}
}

func checkRunning(t *testing.T, clients []client) {
	t.Helper()
	for _, c := range clients {
		select {
		case <-c.Done():
			t.Fatalf("%s has exited: %s", c.name, c.Stderr())
		default:
		}
	}
}

// receivedFrom returns the texts of the messages that c has received from a sender. It leaves out duplicates, which
// RocketMQ allows.
func (c client) receivedFrom(sender client) (texts []string) {
	for line := range strings.Lines(c.Stdout()) {
		text, found := strings.CutPrefix(strings.TrimSpace(line), "received "+sender.name+" ")
		if found && !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return texts
}

func numbered(kind string) (texts []string) {
	for i := range count {
		texts = append(texts, fmt.Sprint(kind, " ", i))
	}
	return texts
}
