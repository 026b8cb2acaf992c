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

// keepWriting writes KV entries to a peer until stop is called. stop returns the longest time without a successful write.
func (s story) keepWriting(p *peer) (stop func() time.Duration) {
	l, isStopped := s.dial(p), false
	last, longest := time.Now(), time.Duration(0)
	s.spawn(func() {
		for i := 0; !isStopped && s.wait(0.003); i++ {
			if l.ask(rocketmq.PutKV("writes", "key", fmt.Sprint(i))).isOK() {
				last, longest = time.Now(), max(longest, time.Since(last))
			}
		}
	})
	return func() time.Duration {
		isStopped = true
		return max(longest, time.Since(last))
	}
}
