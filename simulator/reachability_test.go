package simulator

import (
	"fmt"
	"slices"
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

// TestFirewallAndOutage lets the network fail where only brokers may open connections.
func TestFirewallAndOutage(t *testing.T) {
	layout := Layout{Voters: 3, Groups: slices.Repeat([]Group{{Firewalled: true}}, 8)}
	for _, at := range []float64{80, 90, 100} {
		lacksLine(t, playUntil(t, at+70, layout, Outage().At(at).For(20)), removedLine)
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

// atDistances runs a schedule with round trips between regions, in the profile for each.
func atDistances(t *testing.T, seconds float64, layout Layout, steps ...Step) {
	for _, layout.RoundTripMS = range []int{150, 240, 400} {
		layout.WAN = layout.RoundTripMS > 250
		t.Run(fmt.Sprint(layout.RoundTripMS, "ms"), func(t *testing.T) { playUntil(t, seconds, layout, steps...) })
	}
}

func TestTransferAcrossRegions(t *testing.T) {
	atDistances(t, 170, Layout{Voters: 3, Sites: 3, Groups: []Group{{}}},
		Transfer("n1").At(60), Transfer("n2").At(105), Transfer("n0").At(150))
}

// TestOutageAcrossRegions has brokers in sites without a voter. With the WAN profile, it also shows that route queries get
// their responses before the peers are alone.
func TestOutageAcrossRegions(t *testing.T) {
	atDistances(t, 190, Layout{Voters: 3, Sites: 6, Groups: make([]Group, 6)}, PowerOff("f0").At(115), Outage().At(160).For(20))
}

func TestMasterMovesAndDiesAcrossRegions(t *testing.T) {
	atDistances(t, 170, Layout{Voters: 3, Sites: 3, Groups: []Group{{Mode: Controlled, Slaves: 2}}},
		Elect("a").At(80), PowerOff("a0").At(120))
}
