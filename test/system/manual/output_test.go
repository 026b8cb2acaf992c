//go:build system || long

package manual

import (
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestMembersOutput checks the README's sample without Docker, on hosts that have the names of its containers.
func TestMembersOutput(t *testing.T) {
	harness.Parallel(t)
	p := &page{hosts: harness.StartHosts(t, "ns1", "ns2", "ns3"), first: "ns1"}
	p.startCluster(t, "ns2", "ns3")
	harness.CheckOutput(t, "../README.md", "ns1:9875", p.hosts["ns1"].Run(t, "namesrv cluster members"))
}

func TestControllerShowOutput(t *testing.T) {
	harness.Parallel(t)
	p := openPage(t, "failover.md#", "ns1")
	p.hosts["ns1"].Serve(t, "namesrv server")
	p.run(t, "enableControllerInNamesrv")

	master := rocketmq.GroupMember{Cluster: "DefaultCluster", Group: "broker-a", ID: 1, Addr: "239.0.4.10:10911"}
	slave := rocketmq.GroupMember{Cluster: "DefaultCluster", Group: "broker-a", ID: 2, Addr: "239.0.4.11:10911"}
	conn := harness.Dial(t, p.clientPort("ns1"))
	for _, r := range []rocketmq.GroupMember{master, slave} {
		harness.MustCall(t, conn, r.Claim())
		harness.MustCall(t, conn, r.Register())
		harness.MustCall(t, conn, r.Heartbeat(0, 0, 10*time.Minute))
	}
	harness.MustCall(t, conn, master.Elect(false))
	elected, err := rocketmq.ElectedIn(harness.Query(t, p.clientPort("ns1"), master.Info()))
	if err != nil {
		t.Fatal(err)
	}
	harness.MustCall(t, conn, master.InSync(elected.Epoch, elected.SyncEpoch, master.ID, slave.ID))
	harness.CheckOutput(t, "failover.md", "IN SYNC", p.run(t, "controller show"))
}
