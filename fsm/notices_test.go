package fsm

import (
	"fmt"
	"testing"
)

// TestNoticesOfAHugeGroup promises that a notification about the smallest broker id goes to a limited number of brokers.
// All peers keep notifications in memory, and an attacker can register thousands of addresses in one broker group.
func TestNoticesOfAHugeGroup(t *testing.T) {
	const members, most = 1000, 64
	f := New()
	options, err := Decode(ChangeSettings(map[string]string{"notifyMinBrokerIdChanged": "true"}).Encode(Level))
	if err != nil {
		t.Fatal(err)
	}
	f.Apply(1, 0, options)
	s := f.State()
	for id := members; id > 0; id-- { // each broker that registers has the smallest id so far
		r := Registration{Cluster: "c", Broker: "b", Addr: fmt.Sprintf("10.0.%d.%d:10911", id/250, id%250), ID: int64(id), Acting: ActingTrue}
		var out RegisterOutcome
		if s, out = s.Register(&r, uint64(members-id+2)); out.Refused != "" {
			t.Fatal(out.Refused)
		}
	}
	joined, out := s.Register(&Registration{Cluster: "c", Broker: "b", Addr: "10.1.0.0:10911", ID: 0, Acting: ActingTrue}, members+2)
	if got := len(joined.BrokerGroup("b").Addrs); got != members+1 {
		t.Fatalf("%d members", got)
	}
	if len(out.Notices) == 0 {
		t.Fatal("no notification about the new smallest id")
	}
	for _, n := range out.Notices {
		if len(n.Recipients) != most {
			t.Errorf("%d recipients, want %d", len(n.Recipients), most)
		}
	}
}
