package simulator

import (
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// TestLateResponseIsNoSignOfLife replaces masters whose last registrations are still waiting for the log when the peer
// becomes isolated. Once their successors have stopped, the old masters must not return. The waiting requests end in
// any order, so the test needs several groups.
func TestLateResponseIsNoSignOfLife(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		survivor, others := s.roles("follower")
		var masters []rocketmq.Registration
		for i := range 20 {
			master := invent(3*i+1, time.Hour)
			slave := master
			slave.ID, slave.Addr = 1, invent(3*i+2, 0).Addr
			s.registerAt(master, survivor)
			s.registerAt(slave, survivor)
			masters = append(masters, master)
		}

		defer s.begin(Pause(others[0].name), Pause(others[1].name))()
		for i, master := range masters {
			successor := master
			successor.Addr = invent(3*i+3, 0).Addr
			master.Counter++
			s.spawn(func() { s.dial(survivor).send(master.Frame()) })
			s.spawn(func() {
				s.wait(0.7)
				s.dial(survivor).send(successor.Frame(), successor.Unregister())
			})
		}
		s.wait(8)
		for _, master := range masters {
			s.seeNow([]*peer{survivor}, unlisted(master.Addr))
		}
		s.end()
	})
}
