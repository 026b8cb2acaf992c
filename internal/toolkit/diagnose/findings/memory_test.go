package findings

import (
	"strconv"
	"strings"
	"testing"

	"namesrv/internal/toolkit/diagnose/fleet"
)

// TestFindingsAboutManyTopicsAreSmall promises that a finding counts all its topics, but takes memory only for a few.
func TestFindingsAboutManyTopicsAreSmall(t *testing.T) {
	for _, closedBy := range []fleet.Reason{fleet.NoReason, fleet.Wiped} {
		s := &Input{Groups: []Group{{Name: "a", Brokers: []Broker{{Address: "a:1"}}}, {Name: "b", Brokers: []Broker{{Address: "b:1"}}}}}
		s.Topics = func(yield func(Topic) bool) {
			for i := range 1000 {
				if !yield(Topic{Name: strconv.Itoa(i), Queues: []Queue{{Group: "a", Write: 8, ClosedBy: closedBy}}}) {
					return
				}
			}
			yield(topic("shared", "a", "b"))
		}
		found := find(new(judged(*s)))
		if len(found) != 1 {
			t.Fatalf("%d findings, want 1", len(found))
		}
		if f := found[0]; cap(f.About) > 2*maxAbout || !strings.Contains(f.Title, "and 997 more") {
			t.Errorf("%q has room for %d objects", f.Title, cap(f.About))
		}
	}
}

// TestManySharedAddressesNeedFewFindings promises that the rule builds no more findings than are kept.
func TestManySharedAddressesNeedFewFindings(t *testing.T) {
	s := new(Input)
	for i := range 10 * maxKept {
		s.Groups = append(s.Groups, Group{Name: strconv.Itoa(i), Brokers: []Broker{{Address: "a:" + strconv.Itoa(i/2)}}})
	}
	if found := sameAddresses(s); len(found) != maxKept {
		t.Errorf("%d findings, want %d", len(found), maxKept)
	}
}
