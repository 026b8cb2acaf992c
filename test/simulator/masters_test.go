package simulator

import (
	"slices"
	"testing"
)

var oneGroup = []Group{{Mode: Controlled, Slaves: 1}}

// TestLaggingSlaveIsNotElected relies on checkInSync.
func TestLaggingSlaveIsNotElected(t *testing.T) {
	playStory(t, Layout{Voters: 1, Groups: oneGroup}, 50, func(s story) {
		s.begin(Cut("a0", "a1"))
		s.wait(25)
		s.begin(Crash(s.group("a").master().name))
		s.wait(20)
		s.check(s.group("a").master() == nil, "the lagging slave is master")
		s.end()
	})
}

// TestHeldRegistrationsDoNotLookLikeAHang moves a master with five peers. They all hold back their responses to its first
// registration as a slave, which blocks its heartbeats. The leader then loses its link to the broker.
func TestHeldRegistrationsDoNotLookLikeAHang(t *testing.T) {
	result := playStory(t, Layout{Voters: 5, Sites: 2, RoundTripMS: 30, Groups: oneGroup}, 70, func(s story) {
		leader, _ := s.roles("leader")
		old := s.group("a").master()
		s.begin(Cut("a0", "a1"))
		s.wait(3)
		s.begin(Elect("a"))
		s.within(0.5, "the master steps down", func() bool { return old.role != 0 })
		s.wait(0.05)
		heal := s.begin(Cut(leader.name, old.name))
		s.wait(8)
		heal()
		s.within(30, "the old master leads again", func() bool { return s.group("a").master() == old })
		s.end()
	})
	lacksLine(t, result, "messages may be lost")
}

func TestStaleMasterIsRejected(t *testing.T) {
	result := playStory(t, Layout{Voters: 3, Groups: []Group{{Mode: Controlled, Slaves: 1, Firewalled: true}}}, 50, func(s story) {
		resume := s.begin(Hang(s.group("a").master().name))
		s.wait(35)
		resume()
		s.wait(10)
		s.end()
	})
	if result.Reached[staleMasterRejected] == 0 {
		t.Error("the old master has not registered as master")
	}
}

// TestSnapshotIsInstalled gives an empty peer a snapshot, and makes it the leader.
func TestSnapshotIsInstalled(t *testing.T) {
	result := playUntil(t, 120, Layout{Voters: 3, SnapshotBytes: 2000, Groups: oneGroup},
		Replace("n2").At(60), Transfer("n2").At(75), Elect("a").At(90))
	if result.Reached[logTruncated] != 3 {
		t.Errorf("want three truncated logs, got:\n%v", result.Reached)
	}
}

func TestPausedLeaderRemovesNobody(t *testing.T) {
	lacksLine(t, playUntil(t, 280, Layout{Voters: 3, Groups: make([]Group, 3)}, Pause("n0").At(80).For(150)), removedLine)
}

func TestBackupIsRestored(t *testing.T) {
	playUntil(t, 150, Layout{Voters: 3, Groups: append(slices.Clone(oneGroup), Group{})},
		Backup().At(50), CreateTopic("b").At(55), Elect("a").At(60), Move("b0").At(60).For(5), Restore().At(80))
}
