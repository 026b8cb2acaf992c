package findings

import (
	"slices"
	"strings"
	"testing"

	"namesrv/internal/toolkit/diagnose/fleet"
)

func TestTopicsOnOneBroker(t *testing.T) {
	groups := []Group{group("a", "h:1"), group("b", "h:2"), {Name: "x", Cluster: "other"}}
	with := func(topics ...Topic) Input {
		return Input{Peers: peers("n1"), Groups: groups, Topics: slices.Values(append(topics, topic("z", "a", "b")))}
	}
	ordered := with(topic("t", "a"))
	ordered.Orders = []Order{{Topic: "t", Value: "a:4"}}
	lost := with(topic("t", "a"))
	lost.Groups = slices.Clone(groups)
	lost.Groups[1].Lost, lost.Groups[1].LostSole = []string{"t", "u"}, true
	died := with(topic("t", "a"))
	died.Died = []DeadGroup{{Name: "d", Topics: []string{"t"}}}
	testRule(t, topicsOnOneBroker, []ruleTest{
		{"the other broker is new", Input{Groups: groups, Topics: slices.Values([]Topic{topic("t", "a")})}, nil},
		{"on both", with(topic("t", "a", "b")), nil},
		{"on one", with(topic("t", "a"), topic("u", "a")), []string{"Topics t and u are on only one broker of cluster c"}},
		{"also in another cluster", with(topic("t", "a", "x")), []string{"Topic t is on only one broker of cluster c"}},
		{"the only broker of its cluster", with(topic("t", "x")), nil},
		{"with an order configuration", ordered, nil},
		{"the other broker has lost it", lost, nil},
		{"the other broker has died", died, nil},
		{"it has no queues", with(Topic{Name: "t", Queues: []Queue{{Group: "a"}}}), nil},
		{"its broker is read only", judged(with(Topic{Name: "t", Queues: []Queue{{Group: "a", Write: 8, ClosedBy: fleet.Wiped}}})), nil},
	})
	s := with(topic("t", "a"))
	checkSteps(t, topicsOnOneBroker(&s)[0].Fix, []string{"namesrv broker add --like a --topic t b"}, "")
	s.Groups = slices.Clone(groups)
	s.Groups[1].Drained = true
	checkSteps(t, topicsOnOneBroker(&s)[0].Fix, nil, "#extend-a-topic-to-another-broker")
	s = with(topic("t", "a"), topic("u", "a"), topic("v", "a"), topic("w", "a"))
	all := find(&s)
	f := all[slices.IndexFunc(all, func(f Finding) bool { return f.Rule == "one-broker-only" })]
	if strings.Count(f.Fix, "namesrv broker add") != 2 || !strings.HasSuffix(f.Fix, "\n# 2 more commands will be shown after you run the ones above") {
		t.Errorf("for four topics:\n%s", f.Fix)
	}
}

// checkSteps checks which commands run if someone pastes a fix into a shell, and how its final comment ends.
func checkSteps(t *testing.T, fix string, commands []string, later string) {
	t.Helper()
	got := slices.DeleteFunc(strings.Split(fix, "\n"), func(line string) bool { return strings.HasPrefix(line, "# ") })
	if !slices.Equal(got, commands) || !strings.HasSuffix(fix, later) {
		t.Errorf("want the commands %q, and %q in a comment:\n%s", commands, later, fix)
	}
}
