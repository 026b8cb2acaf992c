package masters

import (
	"errors"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	_ "namesrv/internal/testutil/seed" // makes the property tests repeatable
	"namesrv/remoting/protocol"
)

// pair is a group with the master 1 and the slave 2, which lacks acknowledged messages.
var pair = &Record{Name: "x", Cluster: "c", NextID: 3, Members: []GroupMember{{1, "A", "a", true, ""}, {2, "B", "b", true, ""}}, Master: 1, MasterEpoch: 5, SyncEpoch: 7, InSync: []int64{1}}

// inSync is a group with the master 1 and the slave 2, which both have every acknowledged message.
var inSync = &Record{Name: "x", Cluster: "c", NextID: 3, Members: pair.Members, Master: 1, MasterEpoch: 5, SyncEpoch: 7, InSync: []int64{1, 2}}

func TestRefusals(t *testing.T) {
	for _, tc := range []struct {
		name   string
		set    *Record
		change Change
		code   protocol.Code
	}{
		{"first claim with another id", nil, Claim{Cluster: "c", Member: GroupMember{ID: 2}}, protocol.BrokerIDInvalid},
		{"claim of another cluster", pair, Claim{Cluster: "d", Member: GroupMember{ID: 3}}, protocol.BrokerIDInvalid},
		{"claim of a taken id", pair, Claim{Cluster: "c", Member: GroupMember{1, "A", "other", true, ""}}, protocol.BrokerIDInvalid},
		{"claim of id 0", pair, Claim{Cluster: "c", Member: GroupMember{ID: 0}}, protocol.BrokerIDInvalid},
		{"claim that uses up the ids", pair, Claim{Cluster: "c", Member: GroupMember{ID: 1 << 62}}, protocol.BrokerIDInvalid},
		{"broker of another cluster", pair, Join{Cluster: "d", ID: 1, Addr: "A"}, protocol.BrokerNeedsRegistration},
		{"unknown broker in place of the last one in sync", pair, Join{Cluster: "c", ID: 1, Addr: "Z"}, protocol.BrokerNeedsRegistration},
		{"first broker with id 0", nil, Join{Cluster: "c"}, protocol.BrokerNeedsRegistration},
		{"move that was decided for an earlier address", pair, Join{Cluster: "c", ID: 2, Addr: "Y", Same: true, From: "X"}, protocol.BrokerNeedsRegistration},
		{"sync state set of an unknown group", nil, Sync{}, protocol.AlterSyncStateSetFailed},
		{"same sync state set", pair, Sync{1, 5, 7, []int64{1}, nil}, protocol.AlterSyncStateSetFailed},
		{"sync state set of another master", pair, Sync{2, 5, 7, []int64{1, 2}, nil}, protocol.InvalidMaster},
		{"sync state set with an old master epoch", pair, Sync{1, 4, 7, []int64{1, 2}, nil}, protocol.FencedMasterEpoch},
		{"sync state set with an old epoch", pair, Sync{1, 5, 6, []int64{1, 2}, nil}, protocol.FencedSyncEpoch},
		{"sync state set with an unknown broker", pair, Sync{1, 5, 7, []int64{1, 3}, nil}, protocol.InvalidReplicas},
		{"sync state set without the master", pair, Sync{1, 5, 7, []int64{2}, nil}, protocol.AlterSyncStateSetFailed},
		{"election in an unknown group", nil, Elect{Winner: 1}, protocol.BrokerNeedsRegistration},
		{"election of a broker without all messages", pair, Elect{2, 5, 7, 0, false, "", nil}, protocol.ElectMasterFailed},
		{"election that uses up the epochs", inSync, Elect{2, 5, 7, MaxForeignEpoch + 1, false, "", nil}, protocol.ElectMasterFailed},
		{"election of the master", pair, Elect{1, 5, 7, 0, false, "", nil}, protocol.ElectMasterFailed},
		{"election with an old master epoch", pair, Elect{2, 4, 7, 0, false, "", nil}, protocol.ElectMasterFailed},
		{"election with an old epoch", pair, Elect{2, 5, 6, 0, false, "", nil}, protocol.ElectMasterFailed},
		{"cleaning after the group has changed", pair, Clean{SyncEpoch: new(pair.SyncEpoch - 1)}, protocol.InvalidCleanRequest},
		{"cleaning an unknown group", nil, Clean{}, protocol.InvalidCleanRequest},
	} {
		before := cmp.Diff(nil, tc.set)
		_, err := tc.change.Apply("x", tc.set, Rules{})
		var refusal *Refusal
		if !errors.As(err, &refusal) || refusal.Code != tc.code || refusal.Remark == "" {
			t.Errorf("%s: %v, want code %d", tc.name, err, tc.code)
		}
		if cmp.Diff(nil, tc.set) != before {
			t.Errorf("%s: the record was modified", tc.name)
		}
	}
}

func TestChanges(t *testing.T) {
	changed := func(change func(*Record)) *Record {
		next := *pair
		change(&next)
		return &next
	}
	for _, tc := range []struct {
		name   string
		set    *Record
		change Change
		rules  Rules
		want   *Record
	}{
		{"repeated claim", pair, Claim{Cluster: "c", Member: GroupMember{2, "B", "b", true, ""}}, Rules{}, pair},
		{"new member", pair, Claim{Cluster: "c", Member: GroupMember{ID: 5, Addr: "C", CheckCode: "c"}}, Rules{}, changed(func(s *Record) { s.Members, s.NextID = append(s.Members[:2:2], GroupMember{5, "C", "c", false, ""}), 6 })},
		{"same broker at a new address", pair, Join{Cluster: "c", ID: 1, Addr: "Z", Same: true}, Rules{}, changed(func(s *Record) { s.Members = []GroupMember{{1, "Z", "a", true, ""}, {2, "B", "b", true, ""}} })},
		{"slave at a new address", inSync, Join{Cluster: "c", ID: 2, Addr: "Z"}, Rules{}, changed(func(s *Record) {
			s.Members, s.SyncEpoch = []GroupMember{{1, "A", "a", true, ""}, {2, "Z", "b", true, ""}}, 8
		})},
		{"master at a new address", inSync, Join{Cluster: "c", ID: 1, Addr: "Z"}, Rules{}, changed(func(s *Record) {
			s.Members, s.Master, s.InSync, s.SyncEpoch = []GroupMember{{1, "Z", "a", true, ""}, {2, "B", "b", true, ""}}, 0, []int64{2}, 8
		})},
		{"member of another controller", pair, Join{Cluster: "c", ID: 3, Addr: "C"}, Rules{}, changed(func(s *Record) { s.Members, s.NextID = append(s.Members[:2:2], GroupMember{3, "C", "C", true, ""}), 4 })},
		{"in sync", pair, Sync{1, 5, 7, []int64{2, 1, 2}, nil}, Rules{}, changed(func(s *Record) { s.InSync, s.SyncEpoch = []int64{1, 2}, 8 })},
		{"election above the epoch of a broker", inSync, Elect{2, 5, 7, 40, false, "", nil}, Rules{}, changed(func(s *Record) { s.Master, s.InSync, s.MasterEpoch, s.SyncEpoch = 2, []int64{2}, 41, 8 })},
		{"unclean election", pair, Elect{2, 5, 7, 0, false, "", nil}, Rules{Unclean: true}, changed(func(s *Record) { s.Master, s.InSync, s.MasterEpoch, s.SyncEpoch = 2, []int64{2}, 6, 8 })},
		{"slave deleted", pair, Clean{IDs: []int64{2}}, Rules{}, changed(func(s *Record) { s.Members = s.Members[:1] })},
		{"master deleted", pair, Clean{IDs: []int64{1}}, Rules{}, changed(func(s *Record) {
			s.Members, s.Master, s.InSync, s.SyncEpoch, s.Inherited = s.Members[1:], 0, []int64{}, 8, true
		})},
		{"all deleted", pair, Clean{}, Rules{}, nil},
		{"created again", nil, Claim{Cluster: "c", Member: GroupMember{1, "A", "a", true, ""}}, Rules{FirstEpoch: 7},
			&Record{Name: "x", Cluster: "c", NextID: 2, Members: []GroupMember{{1, "A", "a", true, ""}}, MasterEpoch: 7, SyncEpoch: 7}},
		{"master of another controller", nil, Join{Cluster: "c", ID: 2, Addr: "B", MasterEpoch: 3, FirstEpoch: 100}, Rules{FirstEpoch: 7},
			&Record{Name: "x", Cluster: "c", NextID: 3, Members: []GroupMember{{2, "B", "B", true, ""}}, Master: 2, MasterEpoch: 3, SyncEpoch: 100, InSync: []int64{2}}},
		{"slave of another controller", nil, Join{Cluster: "c", ID: 2, Addr: "B", FirstEpoch: 100}, Rules{},
			&Record{Name: "x", Cluster: "c", NextID: 3, Members: []GroupMember{{2, "B", "B", true, ""}}, MasterEpoch: 100, SyncEpoch: 100, Inherited: true}},
	} {
		got, err := tc.change.Apply("x", tc.set, tc.rules)
		if err != nil {
			t.Errorf("%s: %v", tc.name, err)
		}
		if diff := cmp.Diff(tc.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tc.name, diff)
		}
	}
}

// TestForeignEpochsAreLimited promises that a client cannot prevent later elections in a group by registering a master
// with a very high epoch.
func TestForeignEpochsAreLimited(t *testing.T) {
	if got := pair.ElectedElsewhere("B", MaxForeignEpoch+1, true); got != pair {
		t.Errorf("%+v", got)
	}
	highest := pair.ElectedElsewhere("B", MaxForeignEpoch, true)
	if next, err := (Elect{1, MaxForeignEpoch, 8, 0, false, "", nil}).Apply("x", highest, Rules{Unclean: true}); err != nil || next.Master != 1 {
		t.Errorf("no election after the highest epoch: %+v, %v", next, err)
	}
}

// TestInvariants applies random changes, and checks the promises in the comment of this package after each of them.
func TestInvariants(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		record, rules := pair, Rules{Unclean: rapid.Bool().Draw(t, "unclean")}
		for range rapid.IntRange(1, 50).Draw(t, "changes") {
			before := *record
			next, err := drawChange(t, record).Apply("x", record, rules)
			if err != nil || next == nil {
				continue
			}
			if err := next.Check(); err != nil {
				t.Fatalf("%v: %+v", err, next)
			}
			if next.MasterEpoch < before.MasterEpoch || next.SyncEpoch < before.SyncEpoch {
				t.Fatalf("an epoch decreases: %+v, %+v", before, next)
			}
			steppedDown := before.IsInSwitchover() && !next.IsInSwitchover()
			if next.Master != 0 && (next.MasterEpoch > before.MasterEpoch) != (next.Master != before.Master || steppedDown) {
				t.Fatalf("the master epoch does not change together with the master: %+v, %+v", before, next)
			}
			if next.Master != before.Master && next.Master != 0 && !rules.Unclean && len(before.InSync) > 0 && !slices.Contains(before.InSync, next.Master) {
				t.Fatalf("%d lacks messages and became master: %+v", next.Master, before)
			}
			record = next
		}
	})
}

func drawChange(t *rapid.T, s *Record) Change {
	id, old := rapid.Int64Range(0, 4).Draw(t, "id"), rapid.SampledFrom([]int32{0, 0, 0, 1}).Draw(t, "old")
	return rapid.SampledFrom([]Change{
		Claim{Cluster: "c", Member: GroupMember{ID: id, Addr: "A"}},
		Join{Cluster: "c", ID: id, Addr: "B", Same: old == 0},
		Sync{s.Master, s.MasterEpoch, s.SyncEpoch - old, []int64{id, s.Master}, nil},
		Elect{id, s.MasterEpoch - old, s.SyncEpoch, 0, false, "", nil},
		Plan{id, s.MasterEpoch - old, s.SyncEpoch, 0, false, "", nil},
		Clean{IDs: []int64{id}},
	}).Draw(t, "change")
}

// TestClaimedPlaces promises that a client cannot keep new brokers out of a group by claiming ids until the group is
// full. Brokers that have registered stay in the group.
func TestClaimedPlaces(t *testing.T) {
	s := pair
	for range 2 * maxMembers {
		next, err := Claim{Cluster: "c", Member: GroupMember{ID: s.NextID, Addr: "X"}}.Apply("x", s, Rules{})
		if err != nil {
			t.Fatal(err)
		}
		s = next
	}
	if _, found := s.Member(2); !found {
		t.Error("a registered broker has lost its place")
	}
	newest, _ := s.Member(s.NextID - 1)
	if err := s.Check(); err != nil || newest.Addr != "X" || s.MasterAddr() != "A" || len(s.Members) != maxMembers {
		t.Errorf("%v: %+v", err, s)
	}
}

// TestSwitchover promises that a plan changes nothing that brokers see, and that the election after it has an epoch which the
// old master follows.
func TestSwitchover(t *testing.T) {
	election := Elect{Winner: 2, MasterEpoch: 5, SyncEpoch: 7}
	planned, err := Plan(election).Apply("x", inSync, Rules{})
	want := *inSync
	want.Switchover = Switchover{To: 2, Epoch: 6}
	if diff := cmp.Diff(&want, planned); err != nil || diff != "" {
		t.Fatalf("%v (-want +got):\n%s", err, diff)
	}
	if _, err := Plan(election).Apply("x", planned, Rules{}); err == nil {
		t.Error("a second plan was accepted")
	}
	for _, tc := range []struct {
		winner      int64
		steppedDown bool
		epoch       int32
	}{{2, true, 6}, {2, false, 6}, {1, true, 7}} {
		election.Winner, election.SteppedDown = tc.winner, tc.steppedDown
		s, err := election.Apply("x", planned, Rules{})
		if err != nil || s.Master != tc.winner || s.MasterEpoch != tc.epoch || s.IsInSwitchover() || s.Forced == tc.steppedDown {
			t.Errorf("%+v: %+v, %v", tc, s, err)
		}
	}
}
