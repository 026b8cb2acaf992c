package simulator

import (
	"strings"
	"testing"
)

// playUntil runs a written schedule that ends after the given seconds.
func playUntil(t *testing.T, seconds float64, layout Layout, steps ...Step) Result {
	t.Helper()
	result := Run(t, Schedule{Seed: 1, Layout: layout, Steps: steps, Until: seconds})
	report(t, result)
	return result
}

const removedLine = "liveness: broker removed"

// TestAnyResponseMeansAlive lets a proxy drop the connections of a broker whose probes are rejected or slow.
func TestAnyResponseMeansAlive(t *testing.T) {
	for name, g := range map[string]Group{"ACL 1.0": {HasOldACL: true}, "slow": {HasOldACL: true, DelayMS: 600}} {
		t.Run(name, func(t *testing.T) {
			result := playUntil(t, 180, Layout{Voters: 3, Groups: []Group{g, {}, {}}}, Forget("a0").At(80))
			lacksLine(t, result, removedLine)
		})
	}
}

// TestClosedConnectionsAreNoDeath closes the connections of a running broker, which must stay, and kills another one.
// The count shows that checkEviction still recognizes the leader's log line.
func TestClosedConnectionsAreNoDeath(t *testing.T) {
	hangUp := step("hangUp", func(w *world) func() {
		run := w.broker("a0").run
		for p, c := range run.conns {
			run.hangUp(p, c)
		}
		return w.fault(func() {})
	})
	result := playUntil(t, 100, Layout{Voters: 3, Groups: []Group{{}, {}}}, hangUp.At(60).For(1), Crash("b0").At(95))
	if checked := result.Checks[string(keepsReachable)]; checked != 1 {
		t.Errorf("%d removals were checked, want one", checked)
	}
}

// TestSilentBrokerBehindAFirewall promises Apache's timeout, and an explanation. The other broker leaves within 40 s.
func TestSilentBrokerBehindAFirewall(t *testing.T) {
	layout := Layout{Voters: 3, Groups: []Group{{Firewalled: true}, {}, {}, {}, {}}}
	playStory(t, layout, 115, func(s story) {
		s.begin(shows("n1", "/v1/brokers", `"unreachable_from"`, "nothing"), PowerOff("a0"), PowerOff("b0"))
		s.see(40, s.peers, unlisted(s.broker("b0").run.addr))
		s.wait(45)
		s.seeNow(s.peers, listed(s.broker("a0").run.registration())...)
		s.see(90, s.peers, unlisted(s.broker("a0").run.addr))
		s.end()
	})
}

// TestNoRecurringErrorsAtBrokers uses a single server, whose doctor also queries brokers.
func TestNoRecurringErrorsAtBrokers(t *testing.T) {
	result := playUntil(t, 1500, Layout{Voters: 1, Groups: []Group{{HasOldACL: true}}}, Drain("a").At(1500))
	if errors := strings.Count(strings.Join(result.Log, "\n"), "logs an ACL error"); errors != 1 {
		t.Errorf("the broker has logged %d errors, want one", errors)
	}
}

// TestFirewalledBrokerOfAStalePeer replaces all voters while a replica's disk is full. No leader can then verify a
// broker that only the replica hears, so the broker is routed with its first registration after the repair.
func TestFirewalledBrokerOfAStalePeer(t *testing.T) {
	layout := Layout{Voters: 3, Replicas: 1, Groups: []Group{{Knows: "n3", Firewalled: true}, {}}}
	playUntil(t, 260, layout, Stop("a0").At(20).For(80), DiskFull("n3").At(25).For(145),
		Rejoin("n0", 0).At(30), Rejoin("n1", 0).At(50), Rejoin("n2", 0).At(70))
}

// TestOldAddressOfAMovedOrphan moves a broker whose only peer is paused. The leader must remove the old address, although
// the broker runs at a new one. Found by seed 716629371.
func TestOldAddressOfAMovedOrphan(t *testing.T) {
	layout := Layout{Voters: 3, Groups: []Group{{Knows: "n1"}, {}, {}}}
	result := playUntil(t, 250, layout, Pause("n1").At(100).For(145), Move("a0").At(140).For(5))
	if checked := result.Checks[string(keepsReachable)]; checked != 1 {
		t.Errorf("%d removals were checked, want one", checked)
	}
}
