package findings

import (
	"strings"
	"testing"
)

func TestSeparateServers(t *testing.T) {
	list := []string{"ns1:9876", "ns2:9876", "ns3:9876"}
	testRule(t, separateServers, []ruleTest{
		{"a single server", Input{Peers: peers("n1"), NameServers: list[:1]}, nil},
		{"a cluster", Input{Peers: peers("n1", "n2", "n3"), NameServers: list}, nil},
		{"after two removals", Input{Peers: peers("n1"), NameServers: list, RemovedPeers: []string{"n2", "n3", "n1"}},
			[]string{"Peer n1 is the only member after the removal of n2 and n3"}},
		{"three servers that work alone", Input{Peers: peers("n1"), NameServers: list}, []string{"Brokers use the name servers ns1:9876, ns2:9876 and ns3:9876, but these do not share data"}},
	})
}

func TestJoinSettings(t *testing.T) {
	for want, list := range map[string][]string{
		"NAMESRV_BOOTSTRAP_EXPECT=2 NAMESRV_JOIN=ns1:9875,ns2:9875 ": {"ns2:9876", "ns1"},
		"NAMESRV_BOOTSTRAP_EXPECT=2 NAMESRV_JOIN=HOST1:9875,":        {"10.0.0.1:9876", "10.0.0.1:9877"},
	} {
		if got := joinSettings(list); !strings.HasPrefix(got, want) {
			t.Errorf("settings for %v: %s", list, got)
		}
	}
}
