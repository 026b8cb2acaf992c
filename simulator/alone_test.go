package simulator

import (
	"slices"
	"testing"
)

// fleet has three peers and eight brokers. Three of them share hosts with peers.
var fleet = Layout{Voters: 3, Groups: []Group{{On: "n0"}, {On: "n1"}, {On: "n2"}, {}, {}, {}, {Slaves: 1}}}

// knownFailures names the promise that the copy of the tables, or the questions to brokers, break in each schedule.
var knownFailures = map[string]Promise{
	"TestRestartEndsAWipeWithoutAMajority": keepsChanges, "TestMastersDieWithoutAMajority": listsLive, "TestSlowFollowerShowsChanges": keepsChanges,
	"TestReplicaWithAFullDiskPassesTopicsOn": listsLive, "TestShortOutage": listsLive, "TestProxyForgetsABroker": listsLive,
}

// play runs a written schedule.
func play(t *testing.T, layout Layout, steps ...Step) Result {
	t.Helper()
	result := Run(t, Schedule{Seed: 1, Layout: layout, Steps: steps})
	if promise, isKnown := knownFailures[t.Name()]; isKnown && result.Failure != nil && result.Failure.Promise == promise {
		t.Logf("known failure: %v", result.Failure.What)
		return result
	}
	report(t, result)
	return result
}

func TestQuietFleet(t *testing.T) {
	layout := Layout{Voters: 3, Replicas: 1, Groups: []Group{{}, {Slaves: 1, Uses217: true}, {Mode: Acting, Slaves: 1}, {Mode: Controlled, Slaves: 2}}}
	play(t, layout, CreateTopic("a").At(80), CreateTopic("b").At(80), DeleteTopic("a").At(90), Drain("c").At(90), Elect("d").At(100),
		Transfer("n1").At(110), ChangeRole("n3").At(120), Replace("n2").At(130))
}

func TestRestartEndsAWipeWithoutAMajority(t *testing.T) {
	play(t, fleet, Wipe("d").At(80), Crash("n0").At(90).For(40), Crash("n1").At(90).For(40), Stop("d0").At(100).For(5))
}

func TestMastersDieWithoutAMajority(t *testing.T) {
	layout := Layout{Voters: 3, Groups: slices.Repeat([]Group{{Mode: Controlled, Slaves: 1}}, 8)}
	steps := []Step{Crash("n0").At(90).For(50), Crash("n1").At(90).For(50), DiskSlow("n2", 0.1).At(130).For(30)}
	for i := range layout.Groups {
		steps = append(steps, CreateTopic(groupName(i)).At(95), Crash(groupName(i)+"0").At(100).For(80))
	}
	play(t, layout, steps...)
}

func TestSlowFollowerShowsChanges(t *testing.T) {
	steps := []Step{CreateTopic("e").At(70), DiskSlow("n2", 4).At(80).For(100), Wipe("d").At(110), DeleteTopic("e").At(111), Crash("f0").At(112).For(70)}
	for at := 81.0; at < 180; at += 2 {
		steps = append(steps, CreateTopic("a").At(at), Drain("b").At(at+1))
	}
	play(t, fleet, steps...)
}

func TestReplicaWithAFullDiskPassesTopicsOn(t *testing.T) {
	layout := Layout{Voters: 3, Replicas: 1, Groups: []Group{{Knows: "n3"}, {}}}
	play(t, layout, DiskFull("n3").At(80).For(200), CreateTopic("b").At(81), CreateTopic("a").At(90))
}

func TestShortOutage(t *testing.T) {
	for at := 110.0; at < 140 && !t.Failed(); at += 10 {
		play(t, fleet, Outage().At(at).For(20))
	}
}

func TestProxyForgetsABroker(t *testing.T) { play(t, fleet, Forget("d0").At(126)) }
