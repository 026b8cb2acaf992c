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
