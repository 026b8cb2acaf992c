package simulator

import (
	"testing"
	"time"
)

// TestLateSlaveRegistration checks that a registration from before an election does not demote the winner, unless the
// broker has left controller mode or never takes its new role.
func TestLateSlaveRegistration(t *testing.T) {
	for name, keepsBeating := range map[string]bool{"failed role change": true, "left controller mode": false} {
		t.Run(name, func(t *testing.T) {
			playStory(t, threePeers, 10, func(s story) {
				p := s.peers[0]
				first, second := s.electFirstOfTwo()
				slave := inRole(second, 2, 1)
				s.dial(p).send(inRole(first, 0, 1).Frame())
				registering := s.dial(p).send(slave.Frame())
				for _, other := range s.peers[1:] {
					s.dial(other).send(second.Heartbeat(0, 0, 3*time.Second)) // replaces the long timeout of the setup
				}
				beating := s.dial(p).send(second.Heartbeat(0, 0, 3*time.Second))
				beating.every(0, 500*time.Millisecond, func() { beating.query(second.Heartbeat(0, 0, 3*time.Second)) })
				text, ok := p.http("POST", "/v1/replicas/elected/master/2", "")
				s.check(ok, "the election failed: %s", text)

				registering.send(slave.Frame())
				s.see(1, s.peers, sight{topic: "elected", has: `"0":"` + slave.Addr})

				if keepsBeating {
					s.wait(20)
				} else {
					closeLines(beating)
					s.wait(5)
				}
				registering.send(slave.Frame())
				s.see(1, s.peers, sight{topic: "elected", has: `"2":"` + slave.Addr})
			})
		})
	}
}
