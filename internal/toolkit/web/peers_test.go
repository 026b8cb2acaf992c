package web

import (
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/internal/toolkit/diagnose/findings"
)

func TestBrokerWithShortListLeavesPeersHealthy(t *testing.T) {
	f := newFixture(3)
	f.register("shop", "broker-a", "239.0.0.1:1", 0, "orders", "stock")
	f.found = []findings.Finding{{Rule: "some-peers-only", Title: "Broker broker-a is not connected to ns2",
		About: []api.Object{{Kind: "peer", Name: "ns2"}, {Kind: "broker", Name: "broker-a"}}}}
	server := f.serve(t, "")
	for path, want := range map[string]bool{"/peers": false, "/brokers": true} {
		if _, text := load(t, server, path); strings.Contains(text, "condition warn") != want {
			t.Errorf("%s: want a warning: %t", path, want)
		}
	}
}

func TestOverviewWithPeerDown(t *testing.T) {
	f := newFixture(3)
	f.peers[2].Report.Responded, f.peers[0].Member.Peer = false, "ns1:9875"
	f.check()
	server := f.serve(t, "")
	_, text := load(t, server, "/")
	aboveFindings, rest, _ := strings.Cut(text, `<article class="finding`)
	mustContain(t, aboveFindings, `href="/peers/ns1"`, `href="/peers/ns3"`, "unreachable")
	mustContain(t, rest, "What to do", "ns1:9875")
	_, text = load(t, server, "/peers")
	mustContain(t, text, "ns1:9875")
}
