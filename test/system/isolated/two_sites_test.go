//go:build long

package isolated

import (
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	sentTopic    = "orders"  // both masters have it
	backlogTopic = "backlog" // only master a and its slave have it
	backlog      = 20        // number of messages that no consumer has read when site A is lost
	clientPoll   = 30 * time.Second
	// quiet is how long a producer must send without a failure. It is more than the time limit of one message.
	quiet = 15 * time.Second
)

// TestSiteIsKilled promises that sends stop failing within 45 s after all processes of the larger site were killed, and no
// later than with Apache name servers. The consumer reads the rest from the slave, and a new topic can be used.
func TestSiteIsKilled(t *testing.T) {
	harness.ParallelJVMs(t)
	s := startSites(t, serverInB)
	if failing := s.lose(t, s.kill); failing > 45*time.Second {
		t.Errorf("sends failed for %v, want at most 45 s", failing)
	}
}

// TestSiteOfTheNameServerIsKilled promises the same for a producer that has asked a name server of the lost site, except for
// the 45 s: with either kind of server, it needs one route query more.
func TestSiteOfTheNameServerIsKilled(t *testing.T) {
	harness.ParallelJVMs(t)
	s := startSites(t, serverInA)
	s.lose(t, s.kill)
}

// TestSiteVanishes promises the same if no packet tells of the loss. The peer then needs up to 40 s to find the silent broker.
func TestSiteVanishes(t *testing.T) {
	harness.ParallelJVMs(t)
	s := startSites(t, serverInA)
	harness.Sleep(t, time.Until(s.registered.Add(75*time.Second))) // the peers learn the rhythm of the brokers
	s.lose(t, func() {
		for _, chain := range []string{"INPUT", "OUTPUT"} {
			if out, err := exec.Command("nsenter", "--net="+s.a.Netns, "iptables", "-w", "-A", chain, "-j", "DROP").CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
		}
		s.kill()
	})
}

// sites has site A on a simulated host, with two peers, two Apache servers and master a. Site B is this machine, with one
// server of each kind, master b, the slave of a, and the clients. The brokers register at all six servers, so that the
// clients of both kinds of servers see the same loss.
type sites struct {
	a          harness.SiteHost
	b          string   // IP address of site B
	inA        []func() // these functions kill the processes of site A
	masterB    *rocketmq.Broker
	registered time.Time
	ours       clients
	stock      clients
}

// clients are a producer and a consumer that know the three servers of one kind.
type clients struct {
	name     string
	servers  []string // the last one is in site B
	sender   *rocketmq.JavaSender
	consumer *rocketmq.JavaReader
	started  time.Time // when the producer began to ask for routes
}

// Positions in clients.servers.
const (
	serverInA = 0
	serverInB = 2
)

// startSites starts all programs. The producers begin with the name server at the given position.
func startSites(t *testing.T, first int) *sites {
	harness.NeedJava(t, rocketmq.Default)
	site := harness.StartSite(t, 1)
	s := &sites{a: site.Inner[0], b: site.Machine, ours: clients{name: "ours"}, stock: clients{name: "Apache"}}
	s.startPeers(t)
	s.startStock(t)
	s.startBrokers(t)
	s.each(t, func(c *clients) error { return c.startConsumer(t) })
	s.each(t, func(c *clients) error { return c.startSender(t, c.servers[first]) })
	return s
}

// each runs a function for the clients of both kinds of servers at the same time.
func (s *sites) each(t *testing.T, do func(*clients) error) {
	t.Helper()
	var wg sync.WaitGroup
	for _, c := range []*clients{&s.ours, &s.stock} {
		wg.Go(func() {
			if err := do(c); err != nil {
				t.Errorf("%s: %v", c.name, err)
			}
		})
	}
	if wg.Wait(); t.Failed() {
		t.FailNow()
	}
}

func (s *sites) startPeers(t *testing.T) {
	c := harness.PrepareCluster(t, harness.SecretFlags(t)...)
	enter := harness.WriteProgram(t, "enter", fmt.Sprintf("#!/bin/sh\nexec nsenter --net=%s '%s' \"$@\"\n", s.a.Netns, harness.Binary(t)))
	var peers []string
	for i, n := range c.Nodes {
		host := s.b
		if i < 2 {
			host, s.inA = s.a.IP, append(s.inA, n.Kill)
			n.SetBinary(enter)
		}
		for _, addr := range []*string{&n.Client, &n.Peer} {
			_, port, _ := net.SplitHostPort(*addr)
			*addr = net.JoinHostPort(host, port)
		}
		peers = append(peers, n.Peer)
	}
	for _, n := range c.Nodes {
		n.AddFlags("--join", strings.Join(peers, ","))
		harness.Launch(t, n)
	}
	harness.AwaitReady(t, c.Nodes[2])
	s.ours.servers = c.Clients()
}

func (s *sites) startStock(t *testing.T) {
	for _, host := range []harness.SiteHost{s.a, s.a, {IP: s.b}} {
		server, err := rocketmq.StartStock(t.Context(), rocketmq.StockConfig{Dir: t.TempDir(), Host: host.IP, Netns: host.Netns})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(server.Kill)
		s.stock.servers = append(s.stock.servers, server.Addr)
		if host == s.a {
			s.inA = append(s.inA, server.Kill)
		}
	}
}

// startBrokers starts the brokers, and returns when the slave has copied the backlog.
func (s *sites) startBrokers(t *testing.T) {
	servers, both := slices.Concat(s.ours.servers, s.stock.servers), []string{sentTopic, backlogTopic}
	const explicit = "autoCreateTopicEnable=false" // otherwise a producer could send to a topic without a route
	masters := harness.StartBrokers(t,
		rocketmq.BrokerConfig{Name: "a", NameServers: servers, Topics: both, Host: s.a.IP, Netns: s.a.Netns, Properties: []string{explicit}},
		rocketmq.BrokerConfig{Name: "b", NameServers: servers, Topics: both[:1], Host: s.b, Properties: []string{explicit}})
	s.inA, s.masterB, s.registered = append(s.inA, masters[0].Kill), masters[1], time.Now()
	slave := harness.StartBroker(t, rocketmq.BrokerConfig{Name: "a", ID: 1, NameServers: servers, Topics: both, Host: s.b,
		Properties: []string{explicit, "brokerRole=SLAVE", "slaveReadEnable=true"}})
	conn := harness.Dial(t, masters[0].Addr)
	for i := range backlog {
		harness.MustCall(t, conn, rocketmq.SendMessage(backlogTopic, fmt.Sprintf("backlog %d.", i)))
	}
	harness.Eventually(t, 2*time.Minute, "the slave has the backlog", func() error {
		if stored, err := rocketmq.MaxOffset(harness.Context(t, 10*time.Second), slave.Addr, backlogTopic, 0); stored < backlog {
			return fmt.Errorf("it has %d messages (%v)", stored, err)
		}
		return nil
	})
}

func (c *clients) startConsumer(t *testing.T) (err error) {
	if c.consumer, err = rocketmq.StartJavaReader(t.Context(), t.TempDir(), backlogTopic, c.name, c.servers); err == nil {
		t.Cleanup(c.consumer.Kill)
	}
	return err
}

// startSender starts a producer that begins with the given name server. It does not repeat a message at another broker,
// so that it fails for as long as its route contains the lost master.
func (c *clients) startSender(t *testing.T, first string) (err error) {
	if c.sender, err = rocketmq.StartJavaSender(t.Context(), t.TempDir(), sentTopic, "-Dsteady.retries=0", "-Dsteady.timeout=3000",
		"-Dsteady.first="+first, "-Drocketmq.namesrv.addr="+strings.Join(c.servers, ";")); err == nil {
		c.started = time.Now()
		t.Cleanup(c.sender.Kill)
	}
	return err
}

func (s *sites) kill() {
	var wg sync.WaitGroup
	for _, kill := range s.inA {
		wg.Go(kill)
	}
	wg.Wait()
}

// lose causes the loss of site A, checks the clients, and returns for how long the sends with our servers failed.
func (s *sites) lose(t *testing.T, fault func()) time.Duration {
	// The loss comes a third of the way between two route queries, so that chance gives neither producer one query more.
	harness.Sleep(t, clientPoll-(time.Since(s.ours.started)+clientPoll*2/3)%clientPoll)
	lost := time.Now()
	fault()
	var ours, stock time.Duration
	failing := map[*clients]*time.Duration{&s.ours: &ours, &s.stock: &stock}
	s.each(t, func(c *clients) (err error) {
		if err := c.consumer.Resume(); err != nil {
			return err
		}
		var reading sync.WaitGroup
		defer reading.Wait()
		reading.Go(func() { c.awaitBacklog(t, lost) })
		*failing[c], err = c.awaitSending(t, lost)
		return err
	})
	if ours > stock+5*time.Second { // the producers have not started at exactly the same time
		t.Errorf("sends failed for %v, but only for %v with Apache's servers", ours, stock)
	}
	if err := rocketmq.CreateTopic(harness.Context(t, time.Minute), s.masterB.Addr, "created"); err != nil {
		t.Fatal(err)
	}
	s.each(t, func(c *clients) error { return c.sender.SendTo(harness.Context(t, time.Minute), "created") })
	return ours
}

// awaitSending waits until sends no longer fail, and returns the time of the last failure.
func (c *clients) awaitSending(t *testing.T, lost time.Time) (time.Duration, error) {
	before := c.sender.Failed()
	count, last := before, lost
	err := harness.Poll(harness.Context(t, 6*time.Minute), func() error {
		if now := c.sender.Failed(); now > count {
			count, last = now, time.Now()
		}
		if count == before || time.Since(last) < quiet {
			return fmt.Errorf("%d sends have failed, the last one %v ago", count-before, harness.Since(last))
		}
		return nil
	})
	took := last.Sub(lost).Round(100 * time.Millisecond)
	t.Logf("%s: %d sends failed, the last one %v after the loss", c.name, count-before, took)
	return took, err
}

func (c *clients) awaitBacklog(t *testing.T, lost time.Time) {
	ctx := harness.Context(t, 6*time.Minute)
	for i := range backlog {
		if err := c.consumer.Await(ctx, fmt.Sprintf("backlog %d.", i)); err != nil {
			t.Errorf("%s: message %d of the backlog: %v", c.name, i, err)
			return
		}
	}
	t.Logf("%s: the consumer has read the backlog from the slave %v after the loss", c.name, harness.Since(lost))
}
