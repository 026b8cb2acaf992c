package fsm

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"namesrv/fsm/elections"
)

// TestNoticesOfAHugeGroup promises that a notification about the smallest broker id goes to a limited number of brokers.
// All peers keep notifications in memory, and an attacker can register thousands of addresses in one broker group.
func TestNoticesOfAHugeGroup(t *testing.T) {
	const members, most = 1000, 64
	f := New()
	options, err := Decode(EncodeSetOptions(map[string]string{"notifyMinBrokerIdChanged": "true"}))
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
	if got := len(joined.Broker("b").Addrs); got != members+1 {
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

// TestRecipients promises that a broker gets no notice about another group, even if a client has registered its address
// there. Such a client cannot stop the notices to a broker that has registered from its own IP address.
func TestRecipients(t *testing.T) {
	s := New().State()
	for i, r := range []Registration{
		{Broker: "real", ID: 0, Addr: "10.0.0.1:1", Host: "10.0.0.1"},
		{Broker: "real", ID: 1, Addr: "name:1", Host: "10.0.0.2"},
		{Broker: "real", ID: 2, Addr: "name:2", Host: "10.0.0.3"},
		{Broker: "forged", ID: 0, Addr: "10.0.0.1:1", Host: "10.6.6.6"},
		{Broker: "forged", ID: 1, Addr: "name:1", Host: "10.6.6.6"},
	} {
		r.Cluster = "c"
		s, _ = s.Register(&r, uint64(i+1))
	}
	s, _ = replicaCommand{"starting", elections.Claim{Cluster: "c", Member: elections.Member{ID: 1, Addr: "name:3"}}}.apply(s, 9)
	all := []string{"10.0.0.1:1", "name:1", "name:2", "name:3", "unknown:1"}
	for broker, want := range map[string][]string{
		"real":     {"10.0.0.1:1", "name:2", "unknown:1"},
		"forged":   {"unknown:1"},
		"starting": {"name:3", "unknown:1"},
	} {
		if diff := cmp.Diff(want, s.Recipients(broker, all)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", broker, diff)
		}
	}
}
