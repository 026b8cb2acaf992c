//go:build long

package silence

import (
	"net"
	"os/exec"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// topic is the topic that all real brokers have.
const topic = "orders"

var versions = []rocketmq.Version{rocketmq.V497, rocketmq.Default}

// site is a host for brokers that can be cut off. The name servers and the producers run outside of it.
type site struct {
	harness.SiteHost
	machine string // IP address at which the host reaches the name servers
}

func startSite(t *testing.T) site {
	t.Helper()
	harness.NeedJava(t, versions...)
	s := harness.StartSite(t, 1)
	return site{s.Inner[0], s.Machine}
}

// startCluster starts three peers that the host can reach.
func (s site) startCluster(t *testing.T) *harness.Cluster {
	t.Helper()
	c := harness.PrepareCluster(t)
	for _, n := range c.Nodes {
		n.Client = net.JoinHostPort(s.machine, portOf(t, n))
	}
	harness.StartAll(t, c)
	return c
}

func portOf(t *testing.T, n *harness.Node) string {
	t.Helper()
	_, port, err := net.SplitHostPort(n.Client)
	if err != nil {
		t.Fatal(err)
	}
	return port
}

// masters describes a master of each release on the host.
func (s site) masters(nameServers []string) (configs []rocketmq.BrokerConfig) {
	for _, v := range versions {
		configs = append(configs, rocketmq.BrokerConfig{Version: v, Name: "master-" + string(v), NameServers: nameServers,
			Topics: []string{topic}, Host: s.IP, Netns: s.Netns})
	}
	return configs
}

// cutOff drops all packets to and from the host.
func (s site) cutOff(t *testing.T) {
	t.Helper()
	s.iptables(t, "-A", "INPUT", "-i", "eth0", "-j", "DROP")
	s.iptables(t, "-A", "OUTPUT", "-o", "eth0", "-j", "DROP")
}

// cutOffFrom drops all packets between the host and one peer.
func (s site) cutOffFrom(t *testing.T, n *harness.Node) {
	t.Helper()
	s.iptables(t, "-A", "INPUT", "-p", "tcp", "--sport", portOf(t, n), "-j", "DROP")
	s.iptables(t, "-A", "OUTPUT", "-p", "tcp", "--dport", portOf(t, n), "-j", "DROP")
}

func (s site) heal(t *testing.T) {
	t.Helper()
	s.iptables(t, "-F")
}

func (s site) iptables(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.Command("nsenter", append([]string{"--net=" + s.Netns, "iptables", "-w"}, args...)...).CombinedOutput(); err != nil {
		t.Fatalf("iptables %q: %v: %s", args, err, out)
	}
}

// awaitRhythm gives new brokers the time for enough registrations that the peers know their period of 30 s.
func awaitRhythm(t *testing.T, started time.Time) {
	t.Helper()
	harness.Sleep(t, time.Until(started.Add(harness.ShortOrLong(75*time.Second, 3*time.Minute))))
}

// registerNow makes the brokers register at all their name servers. A fault directly after that is noticed last.
func registerNow(t *testing.T, brokers []*rocketmq.Broker) {
	t.Helper()
	for _, b := range brokers {
		if err := rocketmq.UpdateBroker(harness.Context(t, time.Minute), b.Addr, "brokerPermission=6"); err != nil {
			t.Fatal(err)
		}
	}
}

// listed describes real brokers for the functions that look for them in the routes.
func listed(brokers ...*rocketmq.Broker) (all []rocketmq.Registration) {
	for _, b := range brokers {
		all = append(all, rocketmq.Registration{Broker: b.Name, Addr: b.Addr, Topics: []string{topic}})
	}
	return all
}
