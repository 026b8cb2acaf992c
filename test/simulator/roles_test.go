package simulator

import "testing"

// roleSituations covers who may register with ID 0, and which master a slave is told. The rule is in
// internal/nameserver/DESIGN.md. A broker that leaves controller mode keeps registering with its last epoch.
var roleSituations = []struct {
	name string
	play func(s *roleStory)
}{
	// Groups in controller mode.
	{"a master with heartbeats keeps its ID", func(s *roleStory) {
		first, a, b, stray := s.form(2)
		s.failOver(a, b)
		a.register(0, first)
		stray.register(0, 0)
		s.wantMaster(b)
	}},
	{"a member without controller mode does not displace a paused master", func(s *roleStory) {
		first, a, b, _ := s.form(2)
		s.failOver(a, b)
		s.pause(b)
		a.register(0, first)
		s.wait(6)
		a.register(0, first)
		s.wantMaster(b)
	}},
	{"a paused group keeps out a non-member with a higher epoch", func(s *roleStory) {
		epoch, a, b, outsider := s.form(2)
		s.pause(a, b)
		outsider.register(0, epoch+5)
		s.wantMaster(a)
	}},
	{"a replaced master that resumes is kept out", func(s *roleStory) {
		first, a, b, _ := s.form(2)
		s.failOver(a, b)
		s.pause(b)
		b.register(2, first)
		a.register(0, first)
		s.wantNotMaster(a)
	}},
	{"a replaced master that resumes without an epoch is kept out", func(s *roleStory) {
		_, a, b, _ := s.form(2)
		s.failOver(a, b)
		s.pause(b)
		b.register(2, 0)
		a.register(0, 0)
		s.wantNotMaster(a)
	}},
	{"a slave with heartbeats is not told a replaced master", func(s *roleStory) {
		first, a, b, c := s.form(3)
		epoch := s.failOver(a, b)
		c.register(3, epoch)
		s.stop(b)
		a.register(0, first)
		s.wait(6)
		a.register(0, first)
		s.wantNotTold(c.register(3, epoch), a)
	}},
	{"a slave whose controllerAddr lists one peer is not told a master that is no member", func(s *roleStory) {
		epoch, a, b, outsider := s.form(2)
		b.onlyController = s.peers[0]
		s.stop(a)
		s.wait(6)
		outsider.register(0, epoch)
		s.wantMaster(outsider)
		s.wantNotTold(b.register(2, epoch), outsider)
	}},
	{"a slave that resumes is not told a replaced master", func(s *roleStory) {
		first, a, b, c := s.form(3)
		epoch := s.failOver(a, b)
		c.register(3, epoch)
		c.beats = false
		s.stop(b)
		s.wait(6)
		a.register(0, first)
		s.wantNotTold(c.register(3, epoch), a)
	}},
	{"a group enters controller mode one broker at a time", func(s *roleStory) {
		a, b := s.newBroker(1), s.newBroker(2)
		a.register(0, 0)
		b.register(1, 0)
		s.stop(b, a)
		epoch := a.joinAsMaster()
		s.wantTold(b.register(1, 0), a)
		b.join()
		s.wantMaster(a)
		s.wantTold(b.register(2, epoch), a)
	}},

	// Groups that leave controller mode.
	{"after leaving at new addresses, the slave is told its master", func(s *roleStory) {
		epoch, a, b, _ := s.form(2)
		s.stop(b, a)
		a, b = s.newBroker(0), s.newBroker(0)
		a.register(0, epoch)
		s.wantTold(b.register(1, epoch), a)
	}},
	{"after leaving, any member can be the master", func(s *roleStory) {
		epoch, a, b, _ := s.form(2)
		s.stop(b, a)
		b.register(0, epoch)
		s.wantTold(a.register(1, epoch), b)
		b.register(0, epoch)
		s.wantMaster(b)
	}},
	{"after leaving, a member with an older epoch can be the master", func(s *roleStory) {
		first, a, b, _ := s.form(2)
		epoch := s.failOver(a, b)
		s.stop(b)
		a.register(0, first)
		s.wantTold(b.register(1, epoch), a)
		a.register(0, first)
		s.wantMaster(a)
	}},
	{"a member that stays in controller mode does not keep the new master out", func(s *roleStory) {
		epoch, a, b, _ := s.form(3)
		s.stop(b, a)
		b.insist(0, epoch)
		s.wantMaster(b)
	}},
	{"a member that returns in controller mode does not displace the new master", func(s *roleStory) {
		epoch, a, b, c := s.form(3)
		s.stop(c, b, a)
		b.register(0, epoch)
		a.register(1, epoch)
		s.wait(12)
		c.beats = true
		s.wait(2)
		c.register(3, epoch)
		b.register(0, epoch)
		s.wantMaster(b)
	}},
	{"a group whose master's host is dead leaves with controller clean", func(s *roleStory) {
		epoch, a, b, _ := s.form(2)
		s.stop(b)
		s.pause(a)
		b.insist(0, epoch)
		s.clean()
		b.register(0, epoch)
		s.wantMaster(b)
	}},
	{"a master with an empty store replaces a dead one after the steps that doctor advises", func(s *roleStory) {
		_, a, _, fresh := s.form(1)
		s.pause(a)
		for range 2 {
			fresh.insist(0, 0)
		}
		s.wantAdvice("id-refused", "controller clean "+puppetGroup, "broker evict --broker "+puppetGroup+" "+a.Addr)
		s.clean()
		s.evict(a)
		fresh.register(0, 0)
		s.wantMaster(fresh)
	}},
	{"after leaving, a new slave takes the ID of one whose host is dead", func(s *roleStory) {
		epoch, a, b, fresh := s.form(2)
		s.pause(b)
		s.stop(a)
		a.register(0, epoch)
		s.wantTold(fresh.register(b.ID, 0), a)
	}},
	{"a group that has left keeps its master without a quorum", func(s *roleStory) {
		epoch, a, b, _ := s.form(2)
		s.stop(b, a)
		b.register(0, epoch)
		a.register(1, epoch)
		restart := s.begin(Crash("n1"), Crash("n2"))
		s.up = s.peers[:1]
		s.wait(12)
		b.topics = append(b.topics, "fresh")
		b.register(0, epoch)
		s.wantTold(a.register(1, epoch), b)
		s.wantMaster(b)

		restart()
		s.awaitReady(s.peers...)
		s.wait(8)
		s.wantMaster(b)
		s.seeNow(s.up, sight{topic: "fresh", has: b.Addr})
	}},

	// Groups that move to another controller.
	{"an old controller's out-of-sync choice does not displace a paused master", func(s *roleStory) {
		epoch, a, b, _ := s.form(2)
		s.stop(b)
		s.pause(a)
		b.register(0, epoch+1)
		s.wantMaster(a)
	}},
	{"another controller's new master beats its replaced one", func(s *roleStory) {
		_, a, b, _ := s.form(2)
		s.stop(b, a)
		s.clean()
		a.register(0, 1)
		b.register(2, 1)
		b.register(0, 2)
		s.wantMaster(b)
		a.register(0, 1)
		s.wantMaster(b)
	}},
	{"another controller's epochs need not exceed the record", func(s *roleStory) {
		_, a, b, _ := s.form(2)
		epoch := s.failOver(a, b)
		s.stop(b)
		b.register(0, epoch-1)
		a.register(1, epoch-1)
		a.insist(0, epoch)
		s.wantMaster(a)

		b.register(0, epoch-1)
		s.clean()
		a.register(0, epoch)
		b.register(0, epoch-1)
		s.wantMaster(a)
	}},

	// Restarts of the peers. A broker needs a few seconds to find its controllers again.
	{"after the peers restart, a stray broker does not displace a live master", func(s *roleStory) {
		_, a, stray, _ := s.form(1)
		a.beats = false
		s.restartPeers()
		stray.register(0, 0)
		s.wantMaster(a)
	}},
	{"after the peers restart, a replaced master is kept out", func(s *roleStory) {
		first, a, b, c := s.form(3)
		epoch := s.failOver(a, b)
		c.register(3, epoch)
		s.stop(b)
		c.beats = false
		s.restartPeers()
		a.register(0, first)
		s.wantNotMaster(a)
		s.wantNotTold(c.register(3, epoch), a)
	}},
	{"after the peers restart, an old controller's out-of-sync choice is kept out", func(s *roleStory) {
		epoch, a, b, _ := s.form(2)
		a.beats, b.beats = false, false
		s.restartPeers()
		b.register(0, epoch+1)
		s.wantMaster(a)
	}},
	{"long after leaving and a restart of the peers, a restarted master is accepted", func(s *roleStory) {
		_, a, b, _ := s.form(2)
		s.stop(b, a)
		b.register(0, 0)
		a.register(1, 0)
		s.restartPeers()
		b.register(0, 0)
		a.register(1, 0)
		s.wait(14)
		s.stop(b)
		b.register(0, 0)
		s.wantMaster(b)
	}},
	{"after leaving, the master restarts during a rolling upgrade", func(s *roleStory) {
		epoch, a, b, _ := s.form(2)
		s.stop(b, a)
		b.register(0, epoch)
		a.register(1, epoch)
		for _, p := range s.peers {
			s.wait(15)
			s.stopPeer(p)()
			s.awaitReady(s.peers...)
			s.stop(b)
			b.register(0, epoch)
			s.wantMaster(b)
			s.wantTold(a.register(1, epoch), b)
		}
	}},
}

func TestRoles(t *testing.T) {
	for _, situation := range roleSituations {
		t.Run(situation.name, func(t *testing.T) { playRoles(t, situation.play) })
	}
}

// playRoles starts the story when the peers have been running for longer than a heartbeat timeout.
func playRoles(t *testing.T, play func(*roleStory)) {
	playStory(t, threePeers, 12, func(s story) {
		play(&roleStory{story: s, up: s.peers})
		s.end()
	})
}
