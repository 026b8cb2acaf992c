//go:build system || long

package simulator

import (
	"testing"
)

// restartWith gives stopped brokers logs of the given lengths, and starts them in the order a, b.
func (s *logStory) restartWith(a, b int) {
	s.halt(s.a, s.b)
	s.a.log.offset, s.b.log.offset = a, b
	s.start(s.a)
	s.start(s.b)
}

// replaceAll begins a new group with empty stores under the same name.
func (s *logStory) replaceAll(keepsAddresses bool) {
	s.stop(s.b, s.a)
	s.halt(s.a, s.b)
	s.clean()
	first := s.newBroker(1)
	if keepsAddresses {
		first.Addr = s.b.Addr
	}
	first.log = logEnd{-1, 5} // as from a copy, so that only the cleaning keeps it from waiting
	first.joinAsMaster()
}

// TestElectionsCarryOn has the cases in which the history of a group must not make it wait for an admin.
func TestElectionsCarryOn(t *testing.T) {
	playLogCases(t, threePeers, []logCase{
		{"a lagging slave joins a lone master, which dies at once", 2, func(s *logStory) {
			s.halt(s.b)
			s.store(90)
			s.wait(400) // the log has what the master had alone
			s.b.log.offset, s.b.beats = 95, true
			s.wait(1)
			s.a.call(s.up[0], s.a.InSync(s.epoch, s.a.record().SyncEpoch, s.a.ID, s.b.ID))
			s.halt(s.a)
			s.wantElected(s.b)
		}},
		{"emptied stores keep their identity", 2, func(s *logStory) {
			s.restartWith(0, 0)
			s.wantElected(s.a)
			s.store(1)
			s.halt(s.a)
			s.wantElected(s.b)
		}},
		{"a cleaned group is recreated", 2, func(s *logStory) { s.replaceAll(true) }},
		{"the same at other addresses", 2, func(s *logStory) { s.replaceAll(false) }},
		{"a long-dead member", 3, func(s *logStory) {
			s.halt(s.c)
			s.store(10)
			s.restartWith(18, 19)
			s.wantElected(s.b)
		}},
		{"all return after a power cut of the site", 2, func(s *logStory) {
			s.wait(65)
			s.store(10)
			s.a.beats, s.b.beats, s.master = false, false, nil
			s.restartPeers()
			s.a.log.offset = 12 // it had not flushed the newest messages
			s.start(s.a)
			s.wait(5) // until its next request, by which a waiting slave would have repeated its own
			s.start(s.a)
			s.wantElected(s.a)
			s.start(s.b)
			s.check(len(s.a.record().InSync) == 2, "the record is %+v", s.a.record())
		}},
		{"a slave lags, as with allAckInSyncStateSet=false", 2, func(s *logStory) {
			s.a.log.offset = 50
			s.wait(3)
			s.halt(s.a)
			s.wantElected(s.b)
		}},
		{"a former master cuts its tail", 2, func(s *logStory) {
			s.a.log.offset = 50
			s.wait(3)
			s.halt(s.a)
			s.start(s.a)
			s.halt(s.b)
			s.wantElected(s.a)
		}},
		{"a winner with half a message learns its role late", 2, func(s *logStory) {
			s.a.beats, s.b.log.offset = false, 15
			s.within(10, "the slave is elected", func() bool { return s.b.record().Master == s.b.ID })
			s.wait(5) // until its next poll
			s.b.log = logEnd{s.b.record().Epoch, 10}
			s.wait(2)
			s.check(s.getsItsRole(s.a), "the former master cannot rejoin")
		}},
		{"a slave begins in the middle of the log, as with syncFromLastFile", 1, func(s *logStory) {
			s.store(990)
			s.wait(65)
			s.b.join()
			s.members = append(s.members, s.b)
			s.store(1)
			s.halt(s.a)
			s.wantElected(s.b)
		}},
		{"a stopped asyncLearner has more", 2, func(s *logStory) {
			s.c.join()
			s.members, s.staysOut = append(s.members, s.c), []*puppet{s.c}
			s.store(10)
			s.a.log.offset, s.c.log.offset = 25, 25 // the slave lags
			s.wait(3)
			s.halt(s.members...)
			s.restartWith(20, 20)
			s.wantElected(s.a)
		}},
		{"a master dies between its registration and its request for a role", 2, func(s *logStory) {
			s.a.beats = false
			s.wait(2)
			s.a.call(s.up[0], s.a.Register())
			s.halt(s.a)
			s.wantElected(s.b)
		}},
		{"three idle restarts", 2, func(s *logStory) {
			s.isIdle = true
			for range 3 {
				before := s.epoch
				s.restartWith(10, 10)
				s.check(s.master == s.a && s.epoch > before, "the record is %+v", s.a.record())
			}
			s.halt(s.a)
			s.wantElected(s.b)
		}},
		{"a stranger has kept its brokerIdentity", 2, func(s *logStory) {
			s.c.log = logEnd{s.epoch + 20, 500}
			s.c.call(s.up[0], s.c.Register())
			s.c.keepBeating()
			s.store(10)
			s.restartWith(20, 20)
			s.wantElected(s.a)
		}},
		{"a backup is restored", 2, func(s *logStory) {
			s.begin(Backup())
			s.store(10)
			s.begin(Restore())
			s.wait(5)
			s.halt(s.a)
			s.wantElected(s.b)
		}},
		{"the peers' volumes are restored", 2, func(s *logStory) {
			s.wait(65)
			s.begin(Copy("n0"), Copy("n1"), Copy("n2"))
			s.store(10)
			s.begin(SetBack("n0"), SetBack("n1"), SetBack("n2"))()
			s.awaitReady(s.peers...)
			s.restartWith(20, 20)
			s.wantElected(s.a)
		}},
		{"the cluster is recovered from one peer", 2, func(s *logStory) {
			s.wait(65)
			s.begin(Recover("n0"))
			s.up = s.peers[:1]
			s.awaitReady(s.up...)
			s.restartWith(10, 10)
			s.wantElected(s.a)
		}},
	})
}

// TestAdviceEndsTheWait has the cases in which the peers cannot tell a deliberate reset from a missing volume.
func TestAdviceEndsTheWait(t *testing.T) {
	playLogCases(t, threePeers, []logCase{
		{"both stores are restored, and the former master's is newer", 2, func(s *logStory) {
			s.halt(s.a)
			s.store(10)
			s.restartWith(8, 5)
			s.wantAwaited(s.b)
			s.followAdvice()
			s.wantElected(s.a)
		}},
		{"both stores are deleted", 2, func(s *logStory) {
			s.halt(s.b)
			s.halt(s.a)
			s.c.join()
			s.members = append(s.members, s.c)
			s.followAdvice()
			s.wantAwaited(s.b)
			s.followAdvice()
			s.wantElected(s.c)
		}},
		{"a retired member was never cleaned, and both stores are emptied", 3, func(s *logStory) {
			s.halt(s.c)
			s.store(10)
			s.restartWith(0, 0)
			s.wantAwaited(s.c)
			s.followAdvice()
			s.wantElected(s.a)
		}},
		{"a stopped asyncLearner has what both others have lost", 2, func(s *logStory) {
			s.c.join()
			s.members, s.staysOut = append(s.members, s.c), []*puppet{s.c}
			s.store(10)
			s.halt(s.members...)
			s.restartWith(15, 15)
			s.wantAwaited(s.c)
			s.followAdvice()
			s.wantElected(s.a)
		}},
	})
}

func TestEmptyBrokerGetsTheNameOfARetiredGroup(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		master, slave := s.newBroker(2), s.newBroker(1)
		master.register(0, 0)
		slave.register(1, 0)
		s.stop(slave, master)
		slave.log = logEnd{-1, 0}
		slave.joinAsMaster()
	})
}

// TestHandOverKeepsTheEpoch covers the master of another controller. It is told that its group is unknown, and a
// heartbeat creates the record before it has registered.
func TestHandOverKeepsTheEpoch(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		const epoch = 7
		master := s.newBroker(1)
		master.log = logEnd{epoch, 10}
		master.register(0, epoch)
		poll := master.conns[s.up[0]].callAndHang(s.up[0], master.Info())
		s.check(poll.Frame != nil && poll.Code == groupUnknown, "the poll gets %s", poll)
		master.keepBeating()
		master.call(s.up[0], master.Register())
		s.wait(10)
		record := master.record()
		s.check(record.Master == master.ID && record.Epoch == epoch, "the record is %+v", record)
	})
}
