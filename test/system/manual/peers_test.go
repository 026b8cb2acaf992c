//go:build system || long

package manual

import (
	"strings"
	"testing"

	"namesrv/test/system/harness"
)

// TestReplacePeerPage promises that the commands in docs/membership.md replace a peer that has lost its disk, add a new
// one, and remove and rejoin a third, whether it exits or waits. All of them get the data.
func TestReplacePeerPage(t *testing.T) {
	harness.Parallel(t)
	p := openPage(t, "membership.md#Replace a peer#Add or remove a peer", "ns1", "ns2", "ns3", "ns4")
	p.startCluster(t, "ns2", "ns3")
	harness.Put(t, p.clientPort("ns1"), "before", "kept")
	p.hosts["ns2"].Kill()
	p.hosts["ns2"].Run(t, "mv namesrv lost")

	p.run(t, "--node-id ns2")
	p.run(t, "--replace", "healthy")
	p.run(t, "--node-id ns4")
	p.run(t, "join ns4")
	p.run(t, "remove ns3", "removed ns3", "ns4:9875", "healthy")
	p.hosts["ns3"].AwaitExit(t)
	p.hosts["ns3"].Serve(t, strings.ReplaceAll(p.block(t, "--node-id ns4").Text, "ns4", "ns3")) // with --on-removed wait
	p.run(t, "join ns3")
	p.run(t, "remove ns3", "removed ns3")
	p.run(t, "join ns3")
	for _, name := range []string{"ns2", "ns3", "ns4"} {
		harness.CheckWords(t, p.hosts[name].Run(t, "namesrv kv get "+harness.Namespace+" before"), "kept")
	}
}

// TestReplicasPage promises that the commands in docs/views.md add a replica and change the roles of members.
func TestReplicasPage(t *testing.T) {
	harness.Parallel(t)
	p := openPage(t, "views.md#Replicas", "ns1", "n4", "far1")
	p.startCluster(t, "n4")
	harness.Put(t, p.clientPort("ns1"), "before", "kept")
	far1 := p.hosts["far1"]
	far1.ReplaceDir(t, "/var/lib")

	start := p.block(t, "namesrv server")
	start.Hosts = []string{"far1"}
	p.runBlock(t, start)
	p.run(t, "cluster join", "far1:9875", "replica")
	harness.CheckWords(t, far1.Run(t, "namesrv kv get "+harness.Namespace+" before"), "kept")

	p.run(t, "cluster promote")
	for line := range strings.Lines(p.hosts["ns1"].Run(t, "namesrv cluster members")) {
		if strings.Contains(line, "replica") != strings.Contains(line, "n4:9875") {
			t.Errorf("want n4 as the only replica: %s", line)
		}
	}
}
