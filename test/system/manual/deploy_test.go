//go:build system || long

package manual

import (
	"strings"
	"testing"

	"namesrv/test/system/harness"
)

// TestDeployPage promises that the commands in docs/deploy.md form a cluster of three peers.
func TestDeployPage(t *testing.T) {
	harness.Parallel(t)
	p := openPage(t, "deploy.md#", "ns1", "ns2", "ns3")
	p.run(t, "cluster secret")
	p.hosts["ns1"].Run(t, "for host in ns2 ns3; do scp peer.secret $host:; done")
	server := p.block(t, "namesrv server")
	p.markUsed(server)
	start := func(name, text string) {
		p.hosts[name].Start(t, p.hosts[name].Home, "exec "+strings.Replace(text, "--peer-advertise ns1", "--peer-advertise "+name, 1))
	}
	for _, name := range []string{"ns1", "ns2", "ns3"} {
		start(name, server.Text)
	}
	p.await(t, "namesrv cluster health", "3 of 3")

}
