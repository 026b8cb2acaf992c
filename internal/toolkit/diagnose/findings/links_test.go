package findings

import (
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/internal/peerreport"
)

// withBrokenLinks returns a peer that reaches the others only through a third one.
func withBrokenLinks(p Peer, others ...string) Peer {
	p.BrokenLinks = make(map[string]string)
	for _, id := range others {
		p.BrokenLinks[id] = "no answer in time"
	}
	return p
}

func TestBrokenLinks(t *testing.T) {
	p := peers("n1", "n2", "n3")
	want := []string{"The link between n1 and n2 is broken, although both are running"}
	testRule(t, brokenLinks, []ruleTest{
		{"none", Input{Peers: p}, nil},
		{"both ends notice it", Input{Peers: []Peer{withBrokenLinks(p[0], "n2"), withBrokenLinks(p[1], "n1"), p[2]}}, want},
		{"one end notices it", Input{Peers: []Peer{p[0], withBrokenLinks(p[1], "n1"), p[2]}}, want},
		{"the other end is down", Input{Peers: []Peer{withBrokenLinks(p[0], "n2"), {ID: "n2"}, p[2]}}, nil},
	})
}

// TestTransferAroundABrokenLink promises that the fix contains a transfer only if it helps a peer that is isolated.
func TestTransferAroundABrokenLink(t *testing.T) {
	p := peers("n1", "n2", "n3")
	cutOff, replica := withBrokenLinks(isolatedPeer("n2", api.CauseNoLeader), "n1"), p[2]
	replica.Learner = true
	for _, tt := range []struct {
		name     string
		peers    []Peer
		transfer bool
	}{
		{"a follower is cut off", []Peer{p[0], cutOff, p[2]}, true},
		{"both reach the leader", []Peer{p[0], withBrokenLinks(p[1], "n1"), p[2]}, false},
		{"the third has a broken link, too", []Peer{p[0], cutOff, withBrokenLinks(p[2], "n2")}, false},
		{"the third has no vote", []Peer{p[0], cutOff, replica}, false},
	} {
		fix := brokenLinks(&Input{Peers: tt.peers})[0].Fix
		if strings.Contains(fix, "transfer") != tt.transfer || tt.transfer && !strings.HasSuffix(fix, "\nnamesrv cluster transfer n3") {
			t.Errorf("%s: want a transfer only if %t:\n%s", tt.name, tt.transfer, fix)
		}
	}
}

// TestNeverSilentAboutAPeerThatIsIsolated tries all states of three voters and a replica. If one is isolated, there must be a
// finding about the whole cluster or about this peer.
func TestNeverSilentAboutAPeerThatIsIsolated(t *testing.T) {
	causes := []api.Cause{api.CauseNoLeader, api.CauseBehind, api.CauseDiskHangs}
	for states := range 5 * 5 * 5 * 5 * 2 {
		s := &Input{Now: now, HasLeader: states%2 == 0, Peers: peers("n1", "n2", "n3", "r1")}
		for i, rest := 0, states/2; i < len(s.Peers); i, rest = i+1, rest/5 {
			if state := rest % 5; state < len(causes) {
				s.Peers[i].Isolation = &api.Isolation{Since: now, Cause: causes[state]}
			} else {
				s.Peers[i].Responded = state == 3
			}
		}
		s.Peers[3].Learner = true
		reported := make(map[string]bool)
		for _, f := range new(FirstSeen).Check(s) {
			reported[f.Rule], reported[f.Rule+" "+f.About[0].Name] = true, true
		}
		for _, p := range s.Peers {
			if p.Isolation != nil && !reported["alone "+p.ID] && !reported["no-leader"] && !reported["majority-lost"] && !(s.hasLostMajority() && reported["alone"]) {
				t.Fatalf("states %d: nothing explains why %s is alone: %v", states, p.ID, reported)
			}
		}
	}
}

// Docker forwards the name of a stopped container to the upstream resolver, which can fail in any way.
func TestLookupOfStoppedPeerIsNoSecondProblem(t *testing.T) {
	s := withFirstPeerDown(group("b", "10.0.0.1:1", "n2", "n3"))
	refused := peerreport.LookupFailure{Problem: "server misbehaving"}
	s.Peers[1].Lookups, s.Peers[2].Lookups = map[string]peerreport.LookupFailure{"n1": refused}, map[string]peerreport.LookupFailure{"n1": refused}
	if found := find(s); len(found) != 1 || found[0].Rule != "member-down" {
		t.Errorf("one peer is stopped: %+v", found)
	}

	s.Peers[1].Lookups["n3"] = refused
	if problems := Problems(Reported(find(s))); len(problems) != 2 || problems[1].Rule != "dns-fails" {
		t.Errorf("the name of a running peer fails too: %+v", problems)
	}

	s.HasLeader, s.Peers[2].Responded = false, false
	if problems := Problems(Reported(find(s))); len(problems) != 1 || len(failingLookups(s)) != 1 {
		t.Errorf("want the DNS error listed under the lost quorum: %+v", problems)
	}
}
