//go:build long

package silence

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/goclient"
	"namesrv/test/system/harness"
)

const (
	routesLimit = 40 * time.Second // a silent master has left the routes after this time
	sendsLimit  = 75 * time.Second // producers ask for routes every 30 s, and a message takes up to 3 s to fail
	// The Go client tries a message three times for 3 s, and waits 6 s for a paused name server before it asks the next.
	goSendsLimit = routesLimit + (30+3*3+6)*time.Second
	// The Apache name server needs up to 125 s, and its producers 33 s more.
	faultLasts = 160 * time.Second
)

// TestMastersArePaused promises that masters which are paused directly after a registration leave the routes within
// 40 s, and that no message fails after 75 s (Go: 85 s). When they continue, they are back within 2 s. See [scene] for the variants.
func TestMastersArePaused(t *testing.T) {
	s := startScene(t, rocketmq.Default)
	s.play(t, func() { signal(t, s.masters, syscall.SIGSTOP) })
	for _, n := range slices.Concat(s.headless.Nodes, s.off.Nodes) { // a broker would first wait for the paused name servers
		harness.Signal(t, n, syscall.SIGCONT)
	}
	signal(t, s.masters, syscall.SIGCONT)
	checkBack(t, s.plain, time.Now(), listed(s.masters...)...)
}

// TestMastersAreCutOff promises the same limits as [TestMastersArePaused] if the host of the masters loses its network.
func TestMastersAreCutOff(t *testing.T) {
	s := startScene(t, rocketmq.V497)
	s.play(t, func() { s.site.cutOff(t) })
}

// scene has two masters that fail, and one that stays. All of them register at three clusters and at an Apache name
// server, so that one fault shows how each of these behaves. With seven JVMs and nine peers, a scene needs the machine
// for itself.
type scene struct {
	site     site
	masters  []*rocketmq.Broker
	survivor *rocketmq.Broker

	plain    *harness.Cluster
	headless *harness.Cluster // its leader is paused together with the masters
	off      *harness.Cluster // like headless, with askSilentBrokerAfterMillis=0

	ours   []producer
	apache []producer
}

// startScene starts a scene whose Java producers have the given release.
func startScene(t *testing.T, java rocketmq.Version) *scene {
	s := &scene{site: startSite(t)}
	s.plain, s.headless, s.off = s.site.startCluster(t), s.site.startCluster(t), s.site.startCluster(t)
	setQueryAfter(t, s.off, 0)
	stock, err := rocketmq.StartStock(harness.Context(t, 3*time.Minute), rocketmq.StockConfig{Dir: t.TempDir(), Host: s.site.machine})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stock.Kill)
	nameServers := slices.Concat(s.plain.Clients(), s.headless.Clients(), s.off.Clients(), []string{stock.Addr})
	survivor := rocketmq.BrokerConfig{Version: rocketmq.V497, Name: "survivor", NameServers: nameServers, Topics: []string{topic}}
	brokers := harness.StartBrokers(t, append(s.site.masters(nameServers), survivor)...)
	s.masters, s.survivor = brokers[:2], brokers[2]
	started := time.Now()
	for _, c := range []*harness.Cluster{s.plain, s.headless, s.off} { // the masters must not be more than half of the brokers
		simulate(t, c, 30*time.Second, harness.Registrations("others", 2, 0)...)
	}
	s.ours = slices.Concat(startProducers(t, "three peers", java, s.plain.Clients()), startProducers(t, "leader paused", java, s.headless.Clients()))
	s.apache = startProducers(t, "Apache", java, []string{stock.Addr})
	awaitRhythm(t, started)
	return s
}

// play causes the fault, and checks the routes and the producers until those of the Apache name server have recovered.
func (s *scene) play(t *testing.T, fault func()) {
	checkSurvivor := watch(t, s.plain, listed(s.survivor)...)
	registerNow(t, s.masters)
	before := failures(slices.Concat(s.ours, s.apache))
	headless, off := pauseLeader(t, s.headless), pauseLeader(t, s.off)
	fault()
	since := time.Now()

	var wg sync.WaitGroup
	gone := func(name string, limit time.Duration, peers []*harness.Node) {
		for _, b := range listed(s.masters...) {
			wg.Go(func() { t.Run(name, func(t *testing.T) { checkGone(t, b, since, limit, peers...) }) })
		}
	}
	gone("three peers", routesLimit, s.plain.Nodes)
	gone("leader paused", routesLimit, headless)
	gone("leader paused and setting off", 125*time.Second, off)
	early := make([]int, len(before))
	for i, p := range slices.Concat(s.ours, s.apache) {
		wg.Go(func() {
			harness.Sleep(t, time.Until(since.Add(p.limit)))
			early[i] = p.failed()
		})
	}
	harness.Sleep(t, time.Until(since.Add(faultLasts)))
	wg.Wait()

	for i, p := range slices.Concat(s.ours, s.apache) {
		late := p.failed() - early[i]
		t.Logf("%s: %d messages failed, %d of them after %v", p.name, p.failed()-before[i], late, p.limit)
		if late > 0 && i < len(s.ours) {
			t.Errorf("%s: messages failed after %v", p.name, p.limit)
		}
		if err := p.send(); err != nil {
			t.Errorf("%s: %v", p.name, err)
		}
	}
	checkSurvivor()
	checkNotQueried(t, off...)
	harness.CheckWords(t, harness.MustCommand(t, s.plain.Nodes[0], "events"), "did not answer")
}

func pauseLeader(t *testing.T, c *harness.Cluster) (followers []*harness.Node) {
	t.Helper()
	leader, followers := harness.Leader(t, c)
	harness.Signal(t, leader, syscall.SIGSTOP)
	return followers
}

func signal(t *testing.T, brokers []*rocketmq.Broker, sig syscall.Signal) {
	t.Helper()
	for _, b := range brokers {
		if err := b.Signal(sig); err != nil {
			t.Fatal(err)
		}
	}
}

// producer sends one message after the other, with a pause of 100 ms and the default time limit of 3 s.
type producer struct {
	name   string
	limit  time.Duration // no message may fail later than this after the fault
	failed func() int    // counts the messages that have failed so far
	send   func() error  // sends one more message, to show that the producer still works
}

func failures(producers []producer) (counts []int) {
	for _, p := range producers {
		counts = append(counts, p.failed())
	}
	return counts
}

// startProducers starts a Java producer and a Go producer.
func startProducers(t *testing.T, name string, v rocketmq.Version, nameServers []string) []producer {
	t.Helper()
	java, err := v.StartSender(harness.Context(t, 3*time.Minute), t.TempDir(), topic,
		"-Drocketmq.namesrv.addr="+strings.Join(nameServers, ";"), "-Dsteady.pause=100", "-Dsteady.timeout=3000")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(java.Kill)
	sendInJava := func() error { return java.SendTo(harness.Context(t, time.Minute), topic) }

	client := goclient.Start(t, topic, nameServers...)
	sendInGo := func() error { return client.Send(t.Context(), topic, "steady") }
	var failed atomic.Int64
	var wg sync.WaitGroup
	t.Cleanup(wg.Wait)
	wg.Go(func() {
		for ; t.Context().Err() == nil; time.Sleep(100 * time.Millisecond) {
			if sendInGo() != nil {
				failed.Add(1)
			}
		}
	})
	return []producer{
		{name + ", Java " + string(v), sendsLimit, java.Failed, sendInJava},
		{name + ", Go", goSendsLimit, func() int { return int(failed.Load()) }, sendInGo},
	}
}

// TestMastersContinueAtOnce promises that paused masters are back within 2 s if they continue directly after their
// removal, while their connections are still open.
func TestMastersContinueAtOnce(t *testing.T) {
	harness.ParallelJVMs(t)
	s := startSite(t)
	c := s.startCluster(t)
	masters := harness.StartBrokers(t, s.masters(c.Clients())...)
	simulate(t, c, 30*time.Second, harness.Registrations("others", 3, 0)...)
	awaitRhythm(t, time.Now())

	signal(t, masters, syscall.SIGSTOP)
	since := time.Now()
	for _, b := range listed(masters...) {
		checkGone(t, b, since, routesLimit, c.Nodes...)
	}
	signal(t, masters, syscall.SIGCONT)
	checkBack(t, c, time.Now(), listed(masters...)...)
}
