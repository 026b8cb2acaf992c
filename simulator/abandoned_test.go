package simulator

import (
	"testing"

	"namesrv/internal/testutil/rocketmq"
)

// TestAbandonedWriteIsNotRetried has clients that disconnect while their writes wait for an election. Such a client may
// already have sent a newer write to another peer. All writes but the first share a batch.
func TestAbandonedWriteIsNotRetried(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		leader, followers := s.roles("leader")
		p := followers[0]
		s.begin(DiskSlow(p.name, 0.03), DiskSlow(followers[1].name, 0.03), Crash(leader.name))
		s.wait(0.02)
		send := func(key string, flag int) line {
			l, f := s.dial(p), rocketmq.PutKV("election", key, "value")
			f.Flag = flag
			l.connect(p).send(f)
			s.wait(0.005)
			return l
		}
		send("awaited first", 0)
		closeLines(send("abandoned", 0), send("one-way", isOneWay))
		send("awaited", 0)
		closeLines(send("abandoned too", 0))
		s.wait(5)
		for key, want := range map[string]int{
			"awaited first": rocketmq.Success, "awaited": rocketmq.Success, "one-way": rocketmq.Success,
			"abandoned": rocketmq.QueryNotFound, "abandoned too": rocketmq.QueryNotFound,
		} {
			got := p.client.call(p, rocketmq.GetKV("election", key))
			s.check(got.Frame != nil && got.Code == want, "reading %q: got %s, want code %d", key, got, want)
		}
		s.end()
	})
}
