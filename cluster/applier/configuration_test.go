package applier

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/raft"

	"namesrv/cluster/clusterpb"
)

// membersWith returns voters with these member IDs.
func membersWith(ids ...string) (m Members) {
	for _, id := range ids {
		m = append(m, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id + ":1")})
	}
	return m
}

// TestConfigurationTellsRemovedFromNew promises that a new member does not believe that it was removed. The first Raft
// configurations that it applies are older than the member, and do not contain it.
func TestConfigurationTellsRemovedFromNew(t *testing.T) {
	var c Configuration
	for _, step := range []struct {
		index   uint64
		members Members
		removed bool
	}{
		{1, membersWith("a"), false},
		{5, membersWith("a", "b"), false},
		{9, membersWith("a", "b", "self"), false},
		{12, membersWith("a", "self"), false},
		{20, membersWith("a"), true},
	} {
		c = c.next(step.index, step.members, "self")
		if c.HasRemoved("self") != step.removed {
			t.Errorf("after entry %d: removed is %v", step.index, c.HasRemoved("self"))
		}
	}
	if c.MemberSince != 9 {
		t.Errorf("a member since entry %d, want 9", c.MemberSince)
	}
}

func TestConfigurationInSnapshots(t *testing.T) {
	c := Configuration{Index: 7, MemberSince: 3, Members: membersWith("a-1", "b-2")}
	c.Members[1].Suffrage = raft.Nonvoter
	st := new(clusterpb.State)
	c.writeTo(st)
	if diff := cmp.Diff(c, Configuration{MemberSince: 3}.fromSnapshot(st, "a-1"), cmp.AllowUnexported(Configuration{})); diff != "" {
		t.Error(diff)
	}
	if other := (Configuration{}).fromSnapshot(st, "b-2"); other.MemberSince != 7 {
		t.Errorf("a member since entry %d, want 7: the configuration in the snapshot contains it", other.MemberSince)
	}
}
