package simulator

import (
	"testing"
	"time"

	"namesrv/cluster/lease"
	"namesrv/internal/testutil/rocketmq"
)

// promptWrite is the longest simulated time for a write that does not wait out a lease.
const promptWrite = 50 * time.Millisecond

// TestUnreachableLeaseHolderDelaysWritesOnce has a holder that keeps requesting leases, but is unreachable during each
// write.
func TestUnreachableLeaseHolderDelaysWritesOnce(t *testing.T) {
	playLeases(t, func(s leaseStory) {
		s.acquireLease(s.holder)
		limit := lease.MaxWait + promptWrite
		for range 4 {
			heal := s.begin(Cut(s.leader.name, s.holder.name))
			s.writeWithin(limit, s.leader)
			heal()
			s.wait(1)
			s.requestLease(s.holder)
			limit = promptWrite
		}
	})
}

// TestLeaderShutdownWaitsOutNoLease fails if the successor waits for the lease of a leader that has exited.
func TestLeaderShutdownWaitsOutNoLease(t *testing.T) {
	t.Run("busy", func(t *testing.T) {
		playLeases(t, func(s leaseStory) {
			s.acquireLease(s.leader)
			s.begin(Stop(s.leader.name))
			stopWriting := s.keepWriting(s.other)
			s.wait(0.6)
			gap := stopWriting()
			s.check(gap <= promptWrite, "writes paused for %v, want at most %v", gap, promptWrite)
		})
	})
	t.Run("idle", func(t *testing.T) {
		playLeases(t, func(s leaseStory) {
			s.acquireLease(s.leader)
			s.stopPeer(s.leader)
			s.writeWithin(promptWrite, s.other)
		})
	})
}

func TestFollowerShutdownWaitsOutNoLease(t *testing.T) {
	playLeases(t, func(s leaseStory) {
		s.acquireLease(s.holder)
		s.stopPeer(s.holder)
		s.writeWithin(promptWrite, s.leader)
	})
}

// TestKilledLeaseHolderPausesWritesBriefly kills a peer at the start of its lease.
func TestKilledLeaseHolderPausesWritesBriefly(t *testing.T) {
	const limit = 400 * time.Millisecond
	for _, role := range []string{"leader", "follower"} {
		t.Run(role, func(t *testing.T) {
			playLeases(t, func(s leaseStory) {
				victim, survivors := s.roles(role)
				s.acquireLease(victim)
				s.begin(Crash(victim.name))
				stopWriting := s.keepWriting(survivors[1])
				s.wait(0.8)
				gap := stopWriting()
				s.check(gap <= limit, "writes paused for %v, want at most %v", gap, limit)
			})
		})
	}
}

func (s leaseStory) writeWithin(limit time.Duration, p *peer) {
	began := time.Now()
	line{p.client, p}.send(rocketmq.PutKV("writes", "key", began.String()))
	s.check(time.Since(began) <= limit, "a write took %v, want at most %v", time.Since(began), limit)
}
