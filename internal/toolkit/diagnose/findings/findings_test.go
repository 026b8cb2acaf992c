package findings

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/remoting/protocol"
)

var now = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// ruleTest is a test case for one rule: an input, and the titles of the findings that the rule must return for it.
type ruleTest struct {
	name     string
	snapshot Input
	want     []string
}

// testRule compares the findings of one rule with the expected ones. It also checks that no finding lacks a required
// field.
func testRule(t *testing.T, find func(*Input) []Finding, tests []ruleTest) {
	t.Helper()
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			tt.snapshot.Now = now
			var titles []string
			for _, f := range find(&tt.snapshot) {
				titles = append(titles, f.Title)
				if f.Affects == "" || f.Fix == "" {
					t.Errorf("finding %q needs both Affects and Fix: %+v", f.Title, f)
				}
				if len(f.About) == 0 {
					t.Errorf("finding %q has no About: name its subject, as in about(kindBroker, name)", f.Title)
				}
			}
			if diff := cmp.Diff(tt.want, titles); diff != "" {
				t.Errorf("titles (-want +got):\n%s", diff)
			}
		})
	}
}

// This function returns peers that are running and have no problem.
func peers(ids ...string) (all []Peer) {
	for _, id := range ids {
		all = append(all, Peer{ID: id, Client: id + ":9876", Admin: id + ":9874", Responded: true, Version: "1.0.0"})
	}
	return all
}

// This function returns a broker group with a master, in the cluster "c".
func group(name, address string, connected ...string) Group {
	return Group{Name: name, Cluster: "c", Brokers: []Broker{{Address: address, Peers: connected}}}
}

func topic(name string, groups ...string) Topic {
	t := Topic{Name: name}
	for _, g := range groups {
		t.Queues = append(t.Queues, Queue{Group: g, Read: 8, Write: 4, Perm: 6,
			Traits: protocol.TopicTraits{Type: protocol.TypeNormal, Order: protocol.Unordered}})
	}
	return t
}

// TestHistoryKeepsTheFirstTime promises that all peers show the time at which the first of them noticed a problem, and
// that a problem that comes back gets a new time.
func TestHistoryKeepsTheFirstTime(t *testing.T) {
	broken := &Input{Now: now, Groups: []Group{{Name: "b", State: fleet.Masterless, Brokers: []Broker{{ID: 1}}}}}
	at := func(s *Input, after time.Duration) *Input {
		next := *s
		next.Now = now.Add(after)
		return &next
	}
	var first, second FirstSeen
	first.Check(broken)
	if got := second.Check(at(broken, time.Minute), first.Since()); len(got) != 1 || !got[0].Since.Equal(now) {
		t.Errorf("the second peer reports %+v, want one finding since %s", got, now)
	}
	if got := first.Check(at(&Input{}, 2*time.Minute)); len(got) != 0 {
		t.Errorf("without a problem: %+v", got)
	}
	if got := first.Check(at(broken, 3*time.Minute)); !got[0].Since.Equal(now.Add(3 * time.Minute)) {
		t.Errorf("the problem came back after 3 minutes: %+v", got)
	}
}

// TestHistoryWaits promises that a state that is normal for a short time is reported only if it lasts.
func TestHistoryWaits(t *testing.T) {
	s := &Input{Now: now, Peers: peers("n1", "n2", "n3"), Groups: []Group{group("b", "10.0.0.1:1", "n1")}}
	var h FirstSeen
	if got := h.Check(s); len(got) != 0 {
		t.Errorf("at once: %+v", got)
	}
	s.Now = now.Add(2 * time.Minute)
	if got := h.Check(s); len(got) != 1 || !got[0].Since.Equal(now) {
		t.Errorf("after two minutes: %+v", got)
	}
}

// TestIDDistinguishesProblems includes a finding without About, which must not keep other findings from being reported.
func TestIDDistinguishesProblems(t *testing.T) {
	seen := make(map[uint64]Finding)
	for _, f := range []Finding{
		{Rule: "r"},
		{Rule: "r", About: about(kindPeer, "a")},
		{Rule: "r", About: about(kindPeer, "b")},
		{Rule: "r", About: about(kindPeer, "b"), detail: "x"},
		{Rule: "other", About: about(kindPeer, "a")},
	} {
		if other, found := seen[f.ID()]; found {
			t.Errorf("%+v has the same ID as %+v", f, other)
		}
		seen[f.ID()] = f
	}
}

// TestFixesQuoteNames promises that a malicious name of a broker or topic cannot add a command to the shell commands in
// a finding, not even with a line break.
func TestFixesQuoteNames(t *testing.T) {
	evil := "b'; rm -rf ~; \nrm -rf /"
	s := &Input{Now: now, Peers: peers("n1"), Groups: []Group{
		{Name: evil, State: fleet.Masterless, Lost: []string{"t"}, Brokers: []Broker{{ID: 1, Address: evil, Registered: 1}}},
		{Name: "c", Brokers: []Broker{{Address: evil, Registered: 2}}},
	}, ServesOrders: true, Orders: []Order{{Topic: evil, Value: "rm -rf ~:4;c:4:" + evil}}}
	found := find(s)
	if len(found) < 4 {
		t.Fatalf("too few findings: %+v", found)
	}
	for _, f := range found {
		for line := range strings.Lines(f.Fix) {
			outside := strings.Join(everySecond(strings.Split(strings.ReplaceAll(line, `'\''`, ""), "'")), "")
			if !strings.HasPrefix(line, "#") && strings.Contains(outside, "rm ") {
				t.Errorf("%s: %s", f.Rule, line)
			}
		}
	}
}

// everySecond returns the first part, the third part, and so on. If a shell command was split at its single quotes,
// these parts are outside of quotes.
func everySecond(parts []string) (outside []string) {
	for i := 0; i < len(parts); i += 2 {
		outside = append(outside, parts[i])
	}
	return outside
}

func TestRulesHaveUniqueNames(t *testing.T) {
	var names []string
	for _, r := range Rules() {
		names = append(names, r.Name)
	}
	slices.Sort(names)
	if len(slices.Compact(slices.Clone(names))) != len(names) {
		t.Errorf("a name is used twice: %v", names)
	}
}
