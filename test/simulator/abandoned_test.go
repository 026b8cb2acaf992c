package simulator

import (
	"net/http"
	"testing"
	"time"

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

// TestFrozenPeerUndoesNothing has an operator whose commands time out at a paused peer, and who then does the opposite
// at another one.
func TestFrozenPeerUndoesNothing(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		frozen, others := s.roles("follower")
		leader, b := others[0], invent(1, 0)
		s.registerAt(b, leader)
		drain := "/v1/brokers/" + b.Broker + "/drain"
		s.check(s.postAt(leader, drain, ""), "the drain has failed")
		backup, _ := leader.http(http.MethodGet, "/v1/snapshot", "")
		calls := [][3]string{
			{http.MethodPost, "/v1/brokers/" + b.Broker + "/undrain", ""},
			{http.MethodPut, "/v1/kv/frozen/key", `{"value":"old"}`},
			{http.MethodPost, "/v1/leader", `{"to":"` + others[1].name + `"}`},
			{http.MethodPut, "/v1/snapshot?force=true", string(backup)},
		}
		resume := s.begin(Pause(frozen.name))
		for _, call := range calls {
			frozen.httpWithin(time.Second, call[0], call[1], call[2])
		}
		s.check(s.postAt(leader, drain, "") && leader.put("frozen", "key", "new").isOK(), "the newer writes have failed")
		resume()
		s.wait(6)

		value := leader.client.call(leader, rocketmq.GetKV("frozen", "key"))
		s.check(value.isOK() && value.Fields["value"] == "new", "the KV write was undone: %v", value.Frame)
		s.seeNow(s.peers, sight{topic: b.Topics[0], has: `"perm":4`})
		s.check(leader.isLeader(), "the leadership was transferred")
		s.check(s.countLines("result=abandoned") == len(calls), "the audit log does not show all abandoned writes")
		s.end()
	})
}

// TestHTTPClientLeavesDuringAWrite has one write that still waits for a leader, and one that the leader already has.
func TestHTTPClientLeavesDuringAWrite(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		leader, followers := s.roles("leader")
		p := followers[0]
		leave := func(key string, want int, audit string) {
			p.httpWithin(20*time.Millisecond, http.MethodPut, "/v1/kv/left/"+key, `{"value":"v"}`)
			s.wait(5)
			got := p.client.call(p, rocketmq.GetKV("left", key))
			s.check(got.Frame != nil && got.Code == want, "reading %q: got %s, want code %d", key, got, want)
			s.check(s.countLines("key="+key+" result="+audit, "disconnected=true") == 1, "no audit line says %q", audit)
		}
		s.begin(DiskSlow(p.name, 0.03), DiskSlow(followers[1].name, 0.03))
		leave("accepted", rocketmq.Success, "done")
		s.begin(Crash(leader.name))
		s.wait(0.02)
		leave("waiting", rocketmq.QueryNotFound, "abandoned")
		s.end()
	})
}
