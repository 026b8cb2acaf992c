package web

import (
	"testing"

	"namesrv/admin/api"
)

func TestClientLinksToAllItsTopics(t *testing.T) {
	f, routed := newFixture(1), makeNames("t", 300)
	f.register("c", "broker-a", "10.0.0.1:1", 0, routed...)
	f.querying.Clients = []api.RouteClient{
		{Address: "[::1]:1 via 10.0.0.9:2", Peer: "ns1", Connected: true, Topics: append(routed, "TBW102", "typo")},
		{Address: "other:1", Peer: "ns1", Connected: true, Topics: []string{"elsewhere"}},
	}
	mustContain(t, textOf(f, "/clients?q=t299"), ">typo<", ">t299<")
	text := follow(t, f, "/clients", "and 299 more")
	mustContain(t, text, `Queried topics <span class="quiet">302<`, `no route <span class="quiet">1<`, ">typo<")
	mustLack(t, text, "elsewhere")
	mustContain(t, textOf(f, "/clients/gone:1"), "No peer has a record")
	f.querying.Peers = []api.Watching{{Peer: "ns2"}}
	mustContain(t, textOf(f, "/clients/gone:1"), "the peer is unreachable")
}

func TestClientsOfAnUnusedTopic(t *testing.T) {
	mustContain(t, textOf(newFixture(1), "/clients?topic=orders"), "No client has queried this topic")
}
