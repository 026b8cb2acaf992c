package simulator

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// TestHostLoss is the short form of TestManyHostLosses.
func TestHostLoss(t *testing.T) {
	loseHosts(t, 3, "leader", 3)
	loseHosts(t, 5, "leader", 3)
	loseHosts(t, 3, "follower", 1)
}

// loseHosts checks how long clients wait. checkHostLoss checks that their requests succeed.
func loseHosts(t *testing.T, voters int, role string, times int) {
	t.Run(fmt.Sprintf("%s of %d", role, voters), func(t *testing.T) {
		var queries, writes []time.Duration
		result := playStory(t, Layout{Voters: voters, Groups: []Group{{}}}, 0, func(s story) {
			for i := 0; i < times && s.wait(calmTime.Seconds()+1); i++ {
				s.loseHost(role)
				queries, writes = append(queries, s.hostLoss.slowestQuery), append(writes, s.hostLoss.slowestWrite)
			}
			s.end()
		})
		if got := result.Reached[soleHostLoss]; got != times {
			t.Fatalf("checked %d losses, want %d", got, times)
		}
		slices.Sort(queries)
		slices.Sort(writes)
		t.Logf("slowest query: median %v, maximum %v; slowest write: median %v, maximum %v",
			queries[times/2], queries[times-1], writes[times/2], writes[times-1])
		if queries[times/2] >= 700*time.Millisecond || writes[times/2] >= time.Second {
			t.Error("want medians below 0.7 s and 1 s")
		}
	})
}

// TestLiveLeaderIsNotTakenForSilent has faults during which a majority still acknowledges the leader's heartbeats.
func TestLiveLeaderIsNotTakenForSilent(t *testing.T) {
	for name, faults := range map[string][]Step{
		"a broken link":                 {Cut("n0", "n1")},
		"a paused follower":             {Pause("n1")},
		"a slow disk at the leader":     {DiskSlow("n0", 0.7)},
		"slow disks at both followers":  {DiskSlow("n1", 1), DiskSlow("n2", 1)},
		"a broken link and a slow disk": {Cut("n0", "n1"), DiskSlow("n2", 1)},
	} {
		t.Run(name, func(t *testing.T) {
			result := playStory(t, threePeers, 10, func(s story) {
				end := s.begin(faults...)
				s.peers[0].put("keeps the", "disks", "busy")
				s.wait(3)
				end()
				s.wait(3)
				s.end()
			})
			lacksLine(t, result, "starting an election")
		})
	}
}

// TestMembershipChangeStopsWaitingForADeadLeader has a request that would otherwise wait for its whole timeout.
func TestMembershipChangeStopsWaitingForADeadLeader(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		s.begin(PowerOff("n0"))
		began := time.Now()
		s.postAt(s.peer("n1"), "/v1/leader", `{"to":"n2"}`)
		s.check(time.Since(began) < 3*time.Second, "the request took %v", time.Since(began))
		s.end()
	})
}
