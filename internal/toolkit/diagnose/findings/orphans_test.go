package findings

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"namesrv/admin/api"
)

func withFirstPeerDown(groups ...Group) *Input {
	s := &Input{Now: now, HasLeader: true, Peers: peers("n1", "n2", "n3"), Groups: groups}
	s.Peers[0].Responded = false
	return s
}

func wantParts(t *testing.T, f api.Finding, parts ...string) {
	t.Helper()
	text := f.Title + "\n" + f.Affects + "\n" + f.Fix
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing from:\n%s", part, text)
		}
	}
}

func TestOrphanedBrokers(t *testing.T) {
	testRule(t, orphanedBrokers, []ruleTest{
		{"all peers are up", Input{Peers: peers("n1"), Groups: []Group{group("b", "h:1")}}, nil},
		{"connected elsewhere", *withFirstPeerDown(group("b", "h:1", "n2")), nil},
		{"orphans", *withFirstPeerDown(group("a", "h:1"), group("b", "h:2")),
			[]string{"Brokers a and b cannot register, possibly because peer n1 is unreachable"}},
	})
}

func TestOrphanOutlook(t *testing.T) {
	for outlook, verified := range map[string]time.Time{
		neverProbed: {}, keptByProbes: now.Add(-11 * time.Second), probesFail: now.Add(-30 * time.Second),
	} {
		s := withFirstPeerDown(group("b", "$(h):1"))
		s.Groups[0].Brokers[0].Verified = verified
		wantParts(t, orphanedBrokers(s)[0].Finding, outlook,
			"mqadmin updateBrokerConfig -n n2:9876 -b '$(h):1' -k namesrvAddr -v 'n1:9876;n2:9876;n3:9876'")
		s.IsIsolated = true
		wantParts(t, orphanedBrokers(s)[0].Finding, unverified)
	}
}

func TestManyOrphans(t *testing.T) {
	s := withFirstPeerDown()
	for i := range 400 {
		s.Groups = append(s.Groups, group(fmt.Sprintf("b%03d", i), fmt.Sprint("h:", i)))
	}
	s.Groups[0].Brokers = append(s.Groups[0].Brokers, Broker{ID: 1, Address: "slave:1"})
	found := new(FirstSeen).Check(s)
	if len(found) != 2 || found[0].Rule != "member-down" || strings.Count(found[1].Fix, "mqadmin") != 2 {
		t.Fatalf("%+v", found)
	}
	wantParts(t, OfBroker(found, "b399")[0], "Broker b399 cannot", "-b h:399 ", "evict --broker b399 h:399")
	wantParts(t, found[1].Finding, "397 more", "-c c ", "-b slave:1 ")
}

func TestOrphanThatTimedOut(t *testing.T) {
	s := withFirstPeerDown()
	s.Died = []DeadGroup{
		{Name: "a", Address: "h:1", Why: "silent for 120 s: the process hangs, or its machine or network has failed"},
		{Name: "b", Address: "h:2", Why: "last connection closed: its process has probably ended"},
	}
	var h FirstSeen
	h.Check(withFirstPeerDown())
	s.Now = now.Add(2 * time.Minute)
	s.Died[0].Time, s.Died[1].Time = s.Now, s.Now
	found := h.Check(s)
	wantParts(t, found[0].Finding, "Peer n1 is unreachable")
	wantParts(t, found[1].Finding, "peer n1 is unreachable", "-b h:1 ")
	if strings.Contains(found[1].Affects, "hangs") || strings.Contains(found[2].Affects, "n1") {
		t.Errorf("wrong causes: %+v", found)
	}
}

func TestStuckBrokerWithOpenConnection(t *testing.T) {
	s := withFirstPeerDown(group("$(b)", "h:1", "n2"))
	b := &s.Groups[0].Brokers[0]
	b.Verified, b.Seen = now, now.Add(-time.Minute)
	if found := orphanedBrokers(s); found != nil {
		t.Errorf("between two registrations: %+v", found)
	}
	b.Seen = now.Add(-2 * time.Minute)
	wantParts(t, orphanedBrokers(s)[0].Finding, "\n# namesrv broker evict --broker '$(b)' h:1")
}

func TestLaterPeerFailureIsNoCause(t *testing.T) {
	for why, removed := range map[string]time.Duration{
		"silent for 120 s": 30 * time.Second,
		"silent for 10 s":  -30 * time.Second,
		"did not register after the name servers restarted": -30 * time.Second,
	} {
		var h FirstSeen
		s := withFirstPeerDown()
		h.Check(s)
		s.Now, s.Died = now.Add(time.Minute), []DeadGroup{{Name: "b", Time: now.Add(removed), Why: why}}
		if f := h.Check(s)[1]; strings.Contains(f.Affects+f.Fix, "n1") {
			t.Errorf("%s: %+v", why, f)
		}
	}
}
