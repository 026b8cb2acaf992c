package findings

import "testing"

func TestSameAddresses(t *testing.T) {
	a, b, c := group("a", "10.0.0.1:10911"), group("b", "10.0.0.1:10911"), group("c", "10.0.0.2:10911")
	a.Brokers[0].Registered, b.Brokers[0].Registered = 7, 5
	testRule(t, sameAddresses, []ruleTest{
		{"different", Input{Groups: []Group{a, c}}, nil},
		{"the same", Input{Groups: []Group{a, b, c}}, []string{"Brokers b and a have the same address, 10.0.0.1:10911"}},
	})
	found := sameAddresses(&Input{Groups: []Group{a, b}})
	want := "# look up brokerName in the configuration of the broker at 10.0.0.1:10911, then evict the name it does not use:\n" +
		"# namesrv broker evict --broker b 10.0.0.1:10911\n# namesrv broker evict --broker a 10.0.0.1:10911"
	if found[0].Fix != want {
		t.Errorf("%q, want %q", found[0].Fix, want)
	}
}
