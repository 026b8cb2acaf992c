package simulator

import (
	"fmt"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// TestTransferBarelyDelaysWrites transfers leadership to a voter that has not yet acknowledged the last committed entry.
// The leader rejects writes during the transfer, so it must not hold back its requests to that voter.
func TestTransferBarelyDelaysWrites(t *testing.T) {
	const limit = 200 * time.Millisecond // of simulated time; one held request takes this long
	playStory(t, threePeers, 30, func(s story) {
		for range 6 {
			target, others := s.roles("follower")
			restoreDisk := s.begin(DiskSlow(target.name, 0.01))
			stopWriting := s.keepWriting(others[1])
			s.wait(1)
			s.check(s.post("/v1/leader", fmt.Sprintf(`{"to":%q}`, target.name)), "the transfer to %s failed", target)
			s.wait(1)
			gap := stopWriting()
			s.check(gap < limit, "no write succeeded for %v, want less than %v", gap, limit)
			restoreDisk()
		}
	})
}

// TestTransferAcrossRegionsUnderWrites always has a write in flight, so the target must catch up during each transfer.
func TestTransferAcrossRegionsUnderWrites(t *testing.T) {
	playStory(t, Layout{Voters: 3, Sites: 3, RoundTripMS: 240, Groups: []Group{{}}}, 30, func(s story) {
		for i := range 9 {
			l, b := s.dial(s.peers[i%3]), invent(i+1, 0)
			defer closeLines(l)
			s.spawn(func() {
				for l.sleep(s.upTo(500 * time.Millisecond)) { // a fixed pause would synchronize with the replication
					b.Counter, b.Queues = b.Counter+1, b.Queues+1
					l.query(b.Frame())
				}
			})
		}
		for range 10 {
			s.wait(3)
			target, _ := s.roles("follower")
			s.check(s.post("/v1/leader", fmt.Sprintf(`{"to":%q}`, target.name)), "the transfer to %s failed", target)
		}
	})
}

// keepWriting writes KV entries to a peer until stop is called. stop returns the longest time without a successful write.
func (s story) keepWriting(p *peer) (stop func() time.Duration) {
	l, isStopped := s.dial(p), false
	last, longest := time.Now(), time.Duration(0)
	s.spawn(func() {
		for i := 0; !isStopped && s.wait(0.003); i++ {
			if l.query(rocketmq.PutKV("writes", "key", fmt.Sprint(i))).isOK() {
				last, longest = time.Now(), max(longest, time.Since(last))
			}
		}
	})
	return func() time.Duration {
		isStopped = true
		return max(longest, time.Since(last))
	}
}
