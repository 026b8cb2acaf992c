//go:build system || long

package chores

import (
	"flag"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

var controllerFlag = flag.String("controller", "", `"apache", or the commit of an earlier release; the default is this tree`)

// servers are the name servers and controllers of a group: three peers, or one Apache NameServer with its controller.
type servers struct {
	nameServers, controllers []string

	peers  *harness.Cluster // nil with Apache
	apache *rocketmq.Stock  // nil with peers
}

func startServers(t *testing.T) *servers {
	t.Helper()
	if *controllerFlag == "apache" {
		config := rocketmq.StockConfig{Dir: t.TempDir(), Controller: true}
		apache, err := rocketmq.StartStock(harness.Context(t, 3*time.Minute), config)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(apache.Kill)
		return &servers{nameServers: []string{apache.Addr}, controllers: []string{apache.Controller}, apache: apache}
	}
	peers := harness.PrepareCluster(t, "-c", harness.WriteFile(t, "namesrv.properties", "enableControllerInNamesrv=true\n"))
	if *controllerFlag != "" {
		for _, n := range peers.Nodes {
			n.SetBinary(harness.ReleaseBinary(t, *controllerFlag))
		}
	}
	harness.StartAll(t, peers)
	return &servers{nameServers: peers.Clients(), controllers: peers.Clients(), peers: peers}
}

// isThisTree reports whether the servers have the findings that the tests expect from doctor.
func (s *servers) isThisTree() bool { return *controllerFlag == "" }

// restart kills all servers at once, and starts them again.
func (s *servers) restart(t *testing.T, meanwhile func()) {
	t.Helper()
	if s.peers != nil {
		s.peers.Kill()
		meanwhile()
		harness.StartAll(t, s.peers)
		return
	}
	s.apache.Kill()
	meanwhile()
	if err := s.apache.Start(harness.Context(t, 3*time.Minute)); err != nil {
		t.Fatal(err)
	}
}

// restartOneByOne is a rolling restart. Each server is ready again before the next one stops.
func (s *servers) restartOneByOne(t *testing.T) {
	t.Helper()
	if s.peers == nil {
		s.restart(t, func() {})
		return
	}
	for _, n := range s.peers.Nodes {
		n.Stop()
		harness.Start(t, n)
		harness.AwaitReady(t, s.peers.Nodes...)
	}
}

// changeLeader makes brokers send their next requests to another peer.
func (s *servers) changeLeader(t *testing.T) {
	t.Helper()
	if s.peers != nil {
		_, followers := harness.Leader(t, s.peers)
		harness.MakeLeader(t, s.peers, followers[0])
	}
}

// relays stand between a broker and its servers, so that it can die without them noticing.
type relays []*harness.Relay

// start returns the addresses of new relays to the targets.
func (r *relays) start(t *testing.T, targets []string) (addrs []string) {
	t.Helper()
	for _, target := range targets {
		relay := harness.StartRelay(t, target)
		*r, addrs = append(*r, relay), append(addrs, relay.Addr)
	}
	return addrs
}

func (r *relays) hideCloses(hide bool) {
	for _, relay := range *r {
		relay.HideCloses(hide)
	}
}
