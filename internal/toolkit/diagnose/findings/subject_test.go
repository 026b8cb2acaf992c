package findings

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/internal/peerreport"
	"namesrv/internal/toolkit/diagnose/fleet"
)

func rulesOf(found []api.Finding) string {
	var rules []string
	for _, f := range found {
		rules = append(rules, f.Rule)
	}
	return strings.Join(rules, " ")
}

// TestFindingsOfOneSubject promises that a topic or broker gets the findings that concern it and no others, even if a
// finding has too many topics to name it.
func TestFindingsOfOneSubject(t *testing.T) {
	var many []string
	for i := range 2 * maxAbout {
		many = append(many, fmt.Sprintf("t%02d", i))
	}
	s := &Input{Now: now, HasLeader: true, Peers: peers("n1"),
		Groups: []Group{group("a", "h:1"), group("b", "h:2"), {Name: "headless", State: fleet.Masterless, Brokers: []Broker{{ID: 1}}}},
		Died:   []DeadGroup{{Name: "dead", Topics: many, Unrouted: many}},
		Topics: slices.Values([]Topic{topic("both", "a", "b"), topic("kept", "a", "b"), topic("single", "b"), topic("unsent", "headless")})}
	s.Groups[0].Lost, s.Groups[0].LostSole = []string{"lost"}, true
	s.Peers[0].Denied = []peerreport.DeniedCaller{{Caller: "10.0.0.1", Broker: "stopped", Enforced: true}, {Caller: "10.0.0.2", Broker: "b", Enforced: true}}
	found := new(FirstSeen).Check(s)
	for _, tt := range []struct {
		topic  Topic
		former []string
		want   string
	}{
		{topic("t39"), []string{"dead"}, "broker-died"},
		{topic("lost"), []string{"a"}, "lost-topics"},
		{topic("kept", "a"), []string{"moved"}, ""},
		{topic("unsent", "headless"), nil, "no-master"},
		{topic("refused"), []string{"stopped"}, "access-refused"},
		{topic("single", "a"), nil, "one-broker-only"},
		{topic("unknown"), nil, ""},
	} {
		s.LookUp = func(string) Topic { return tt.topic }
		if got := rulesOf(s.OfTopic(found, tt.topic.Name, tt.former)); got != tt.want {
			t.Errorf("topic %s: %q, want %q", tt.topic.Name, got, tt.want)
		}
	}
	s.Peers[0].Refusals = []peerreport.RefusedClient{{Client: "x", Advice: "1"}, {Client: "y", Advice: "2"}, {Client: "z", Advice: "3"}}
	s.LookUp = func(name string) Topic { return topic(name, "a") }
	if got := rulesOf(s.OfTopic(new(FirstSeen).Check(s), "single", nil)); got != "one-broker-only refused-clients refused-clients" {
		t.Errorf("with three refused strangers: %q", got)
	}
	if got := OfBroker(found, "b"); len(got) != 1 || got[0].Blocks {
		t.Errorf("a stranger who uses the name of a live broker: %+v", got)
	}
	if got := OfBroker(found, "stopped"); len(got) != 1 || !got[0].Blocks {
		t.Errorf("a refused broker: %+v", got)
	}
}

func TestEmptyBrokers(t *testing.T) {
	with := func(change func(g *Group)) Input {
		s := Input{Peers: peers("n1"), Groups: []Group{group("new", "h:2"), group("old", "h:1")}, Topics: slices.Values([]Topic{topic("t", "old")})}
		change(&s.Groups[0])
		return s
	}
	testRule(t, emptyBrokers, []ruleTest{
		{"new", with(func(*Group) {}), []string{"Broker new has none of the topics of cluster c"}},
		{"a spare", with(func(g *Group) { g.Drained = true }), nil},
		{"has lost its topics", with(func(g *Group) { g.Lost = []string{"t"} }), nil},
		{"in a cluster without topics", with(func(g *Group) { g.Cluster = "other" }), nil},
		{"reserved for traces", with(func(g *Group) { g.HasTraces = true }), nil},
		{"only a slave", with(func(g *Group) { g.Brokers[0].ID = 1 }), nil},
	})
	s := with(func(*Group) {})
	checkSteps(t, emptyBrokers(&s)[0].Fix, nil, "namesrv broker add --like old new")
}
