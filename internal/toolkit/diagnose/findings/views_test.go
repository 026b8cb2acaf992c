package findings

import (
	"strings"
	"testing"

	"namesrv/internal/peerreport"
)

// viewed returns an input with the brokers a, b and so on. Each argument is the registered address of a broker, and
// after a space its address in the view outside.
func viewed(addresses ...string) Input {
	s := Input{Views: []View{{Name: "outside", HasNetworks: true}}, Peers: peers("n1", "n2")}
	for i, text := range addresses {
		registered, outside, _ := strings.Cut(text, " ")
		s.Groups = append(s.Groups, Group{Name: string(rune('a' + i)), Brokers: []Broker{{Address: registered, InViews: map[string]string{"outside": outside}}}})
	}
	return s
}

func TestViewsWithoutListeners(t *testing.T) {
	listening := func(at ...int) Input {
		s := Input{Views: []View{{Name: "outside"}}, Peers: peers("n1", "n2", "r1")}
		s.Peers[2].Learner = true
		for _, i := range at {
			s.Peers[i].Listeners = []string{"outside"}
		}
		return s
	}
	testRule(t, viewsWithoutListeners, []ruleTest{
		{"all voters", listening(0, 1), nil},
		{"only the replica", listening(2), nil},
		{"by network", viewed(), nil},
		{"one voter", listening(0), []string{"The listener outside is missing on n2"}},
		{"nobody", listening(), []string{"No client uses the view outside, because no peer has a listener with this name"}},
	})
}

func TestBrokersOutsideViews(t *testing.T) {
	testRule(t, brokersOutsideViews, []ruleTest{
		{"complete", viewed("a:1 h:1", "b:1 b:1"), nil},
		{"two are missing", viewed("a:1", "b:1 h:1", "c:1"), []string{"The view outside has no address for a and c"}},
	})
}

func TestSameAddressesInViews(t *testing.T) {
	testRule(t, sameAddressesInViews, []ruleTest{
		{"different", viewed("a:1 h:1", "b:1 h:2", "c:1", "d:1"), nil},
		{"same registered address", viewed("a:1 h:1", "a:1 h:1"), nil},
		{"same", viewed("a:1 h:1", "b:1 h:1"), []string{"a at a:1 and b at b:1 have the same address h:1 in the view outside"}},
	})
}

func TestBrokersUsingViews(t *testing.T) {
	using := func(address string) Input {
		s := viewed("a:1 h:1")
		for i := range s.Peers {
			s.Peers[i].InViews = []peerreport.BrokerInView{{Broker: "a", Address: address, View: "outside"}}
		}
		return s
	}
	testRule(t, brokersUsingViews, []ruleTest{
		{"registered", using("a:1"), []string{"The view outside, which is meant for clients, is used by a"}},
		{"gone", using("old:1"), nil},
	})
}

func TestContainerAddressGetsAView(t *testing.T) {
	s := Input{Groups: []Group{{Name: "b", Brokers: []Broker{{Address: "172.17.0.2:10911", Sources: []string{"10.0.0.9"}}}}}}
	if found := unreachableAddresses(&s); len(found) != 1 || !strings.Contains(found[0].Fix, "\nnamesrv view set outside 172.17.0.2:10911 10.0.0.9:10911\n") {
		t.Errorf("%+v", found)
	}
	s.Groups[0].Brokers[0].InViews = map[string]string{"outside": "10.0.0.9:10911"}
	if s.Views = []View{{Name: "outside"}}; unreachableAddresses(&s) == nil {
		t.Error("a view that no client gets hides the problem")
	}
	s.Peers = []Peer{{Responded: true, Listeners: []string{"outside"}}}
	if found := unreachableAddresses(&s); found != nil {
		t.Errorf("after the fix: %+v", found)
	}
}
