package simulator

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// awaitInSync waits until both brokers of group a store new messages, and the controller lists them as in sync.
func (s story) awaitInSync(seconds float64) {
	g := s.group("a")
	acked := g.acked
	s.within(seconds, "both brokers are in sync", func() bool {
		master := g.master()
		return master != nil && acked.isBefore(g.acked) && len(master.inSync) == 2 &&
			g.brokers[0].log.end() == g.brokers[1].log.end()
	})
}

// failOverSafely relies on checkInSync.
func (s story) failOverSafely() {
	old := s.group("a").master()
	if old == nil {
		return // awaitInSync has failed
	}
	s.begin(Crash(old.name))
	s.within(15, "the slave takes over", func() bool { return s.group("a").master() != nil })
	s.end()
}

// groupRestarts end the master of group a, and return a function that starts it again.
var groupRestarts = map[string]func(s story) (restart func()){
	"both stop": func(s story) func() { return s.begin(RestartGroup("a", "stop")) },
	"power cut": func(s story) func() {
		return s.begin(PowerOff("n0"), PowerOff("n1"), PowerOff("n2"), RestartGroup("a", "power off"))
	},
	"back before its timeout": func(s story) func() { return s.begin(RestartMaster("a", "power off")) },
	"back with fewer messages": func(s story) func() {
		master := s.group("a").master()
		restart := s.begin(RestartMaster("a", "power off"))
		master.log.offset -= 5
		return restart
	},
	"twice without messages": func(s story) func() {
		master := s.group("a").master().broker
		restartSlave := s.begin(Stop(s.slaveOf(master).name))
		s.wait(1)
		s.begin(Stop(master.name))()
		s.within(15, "the master is back", master.isAlive)
		restart := s.begin(Crash(master.name))
		return func() { restart(); restartSlave() }
	},
}

func (s story) slaveOf(master *broker) *broker {
	if brokers := master.group.brokers; brokers[0] != master {
		return brokers[0]
	}
	return master.group.brokers[1]
}

// TestGroupReplicatesAfterRestart restarts a master in its first epoch, whose start offset is all that its slave knows.
// Peers cannot ask a firewalled broker for its log, and only one of them hears a broker that knows no other.
func TestGroupReplicatesAfterRestart(t *testing.T) {
	for name, end := range groupRestarts {
		for _, group := range []Group{{}, {Firewalled: true, Knows: "n2"}} {
			group.Mode, group.Slaves = Controlled, 1
			t.Run(fmt.Sprintf("%s/firewalled=%t", name, group.Firewalled), func(t *testing.T) {
				playStory(t, Layout{Voters: 3, Groups: []Group{group}}, 45, func(s story) {
					s.awaitInSync(30)
					restart := end(s)
					s.wait(1)
					restart()
					s.awaitInSync(30)
					s.failOverSafely()
				})
			})
		}
	}
}

// TestPeerResumesWhileMasterStarts covers a paused peer to which the old process's heartbeats still seem recent.
func TestPeerResumesWhileMasterStarts(t *testing.T) {
	playStory(t, Layout{Voters: 3, Groups: []Group{{Mode: Controlled, Slaves: 1}}}, 45, func(s story) {
		s.awaitInSync(30)
		s.wait(3) // its heartbeats are now steady
		_, followers := s.roles("leader")
		resume := s.begin(Pause(followers[1].name))
		restart := s.begin(RestartGroup("a", "power off"))
		s.wait(2)
		restart()
		s.wait(bootTime.Seconds() - 0.5)
		resume()
		s.awaitInSync(30)
	})
}

// TestLeaderFailsWhileMasterStarts kills the leader at different points between the master's first and last request.
// The next leader repeats its predecessor's notices for a master that is not routed.
func TestLeaderFailsWhileMasterStarts(t *testing.T) {
	for step := range 5 {
		layout := Layout{Voters: 3, Sites: 3, RoundTripMS: 30, Groups: oneGroup}
		playStory(t, layout, 45, func(s story) {
			leader, _ := s.roles("leader")
			restart := s.begin(RestartGroup("a", "stop"))
			s.wait(2)
			restart()
			s.wait(bootTime.Seconds() + 0.15 + 0.05*float64(step))
			s.begin(Crash(leader.name))
			s.awaitInSync(45)
			s.failOverSafely()
		})
	}
}

// TestNewLeaderHasOnlyAnOldHeartbeat replaces the leader while a master restarts (seed 922837328). One peer still counts
// the master as alive, because of a heartbeat from before its election. A notice would make it begin its epoch again.
// If that peer was paused meanwhile, the heartbeat even seems recent.
func TestNewLeaderHasOnlyAnOldHeartbeat(t *testing.T) {
	for _, isPaused := range []bool{false, true} {
		for follower := range 2 { // the peer that is cut off cannot send a notice if it becomes the leader
			playStory(t, Layout{Voters: 3, Groups: oneGroup}, 45, func(s story) {
				s.awaitInSync(30)
				leader, followers := s.roles("leader")
				first := s.group("a").master().broker
				second := s.slaveOf(first)
				heal, resume := s.begin(Cut(second.name, followers[follower].name)), func() {}
				if isPaused {
					resume = s.begin(Pause(followers[follower].name))
				}
				restartFirst := s.begin(Crash(first.name))
				s.within(5, "the slave takes over", func() bool { return s.group("a").master() != nil })
				s.wait(1.5)
				restartSecond := s.begin(Stop(second.name))
				s.see(4, []*peer{leader}, unlisted(second.run.addr))
				restartSecond()
				s.wait(bootTime.Seconds() - 0.2)
				s.begin(PowerOff(leader.name))
				resume()
				s.wait(2)
				heal()
				restartFirst()
				s.awaitInSync(60)
				s.end()
			})
		}
	}
}

// TestRejectedMasterKeepsItsTimeout lets a firewall refuse the peers' connections to a master. It would not learn of an
// election, and would acknowledge messages that its successor lacks.
func TestRejectedMasterKeepsItsTimeout(t *testing.T) {
	playStory(t, Layout{Voters: 3, Groups: oneGroup}, 60, func(s story) {
		master := s.group("a").master()
		epoch := master.epoch
		s.begin(Hang(master.name)) // like an idle master, it sends its slave nothing
		for _, p := range s.peers {
			s.fault(s.net.Refuse(s.between(p.name, master.name)))
		}
		s.wait(7)
		s.check(s.group("a").epoch == epoch, "the master is %v", s.group("a").master())
		s.end()
	})
}

// TestRunningMasterKeepsItsEpoch delivers the requests of a master's start after it has finished starting.
func TestRunningMasterKeepsItsEpoch(t *testing.T) {
	playStory(t, Layout{Voters: 3, Groups: oneGroup}, 45, func(s story) {
		g := s.group("a")
		master, epoch := g.master(), g.epoch
		for _, p := range s.peers {
			late := s.dial(p).send(master.identity().Register())
			late.query(master.identity().Heartbeat(epoch, 0, heartbeatTimeout))
			response := late.query(master.identity().Elect(false))
			s.check(response.Frame != nil && response.Code == masterStays, "%s responds: %s", p, response)
			s.wait(3)
		}
		s.wait(6)
		s.check(g.master() == master && g.epoch == epoch, "epoch %d has become %d", epoch, g.epoch)
		s.end()
	})
}

// TestAbandonedElectionHasNoEffect covers a running master whose heartbeats are too rare to show that it runs.
func TestAbandonedElectionHasNoEffect(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		epoch, a, _, _ := s.form(1)
		a.beats = false
		s.wait(2)
		late := s.dial(s.peers[0])
		late.callWithin(100*time.Millisecond, late.to, a.Elect(false))
		s.wait(1)
		s.check(a.record().Epoch == epoch, "the epoch has changed")
	})
}

// TestRestartBesideSilentBrokers covers a master whose own heartbeat is late, or whose slave has just fallen silent.
// Neither may make the slave the master.
func TestRestartBesideSilentBrokers(t *testing.T) {
	for _, isSlaveSilent := range []bool{false, true} {
		playRoles(t, func(s *roleStory) {
			epoch, a, b, _ := s.form(2)
			a.call(s.up[0], a.InSync(epoch, a.record().SyncEpoch, a.ID, b.ID))
			a.log, b.log = logEnd{epoch, 10}, logEnd{epoch, 10}
			s.wait(1)
			a.beats, b.beats = false, !isSlaveSilent
			s.wait(2)
			if isSlaveSilent {
				a.call(s.up[0], a.Heartbeat(epoch, 5, time.Minute))
			}
			response := a.conns[s.up[0]].callAndHang(s.up[0], a.Elect(false))
			s.check(!response.isOK() && a.record().Epoch == epoch, "the response is %s, and the record %+v", response, a.record())

			s.wait(3)
			a.call(s.up[0], a.Heartbeat(epoch, 10, time.Minute))
			a.call(s.up[0], a.Elect(false))
			s.check(a.record().Master == a.ID && a.record().Epoch > epoch, "the record is %+v", a.record())
		})
	}
}

// TestMasterRestartsWithSlowTimeouts lets all queries of the election time out, with the timeouts of the WAN profile.
func TestMasterRestartsWithSlowTimeouts(t *testing.T) {
	group := Group{Mode: Controlled, Slaves: 1, Firewalled: true}
	playStory(t, Layout{Voters: 3, Sites: 3, RoundTripMS: 80, WAN: true, Groups: []Group{group}}, 60, func(s story) {
		follower, _ := s.roles("follower")
		s.begin(Isolate(follower.name))
		s.begin(RestartMaster("a", "power off"))()
		s.awaitInSync(30)
		s.end()
	})
}

// TestRestartAfterSetBack restarts a slave that the restored volumes list as the only in-sync broker.
func TestRestartAfterSetBack(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		epoch, a, b, _ := s.form(2)
		a.beats, b.beats = false, false
		s.restartPeers()
		a.log, b.log = logEnd{epoch + 1, 10}, logEnd{epoch + 1, 20}
		b.beats = true
		s.wait(3)
		a.call(s.up[0], a.Register())
		a.call(s.up[0], a.Heartbeat(a.log.epoch, a.log.offset, time.Minute))
		response := a.conns[s.up[0]].callAndHang(s.up[0], a.Elect(false))
		s.check(!response.isOK(), "the broker with fewer messages is elected")
		s.within(15, "the longer log wins", func() bool { return b.record().Master == b.ID })
	})
}

// convertSlaveFirst restarts a plain slave in controller mode, and then stops its master.
func (s *roleStory) convertSlaveFirst() (master, slave *puppet) {
	master, slave = s.newBroker(2), s.newBroker(1)
	master.log, slave.log = logEnd{-1, 20}, logEnd{-1, 10}
	master.register(0, 0)
	refusal := slave.conns[s.up[0]].callAndHang(s.up[0], slave.Claim())
	s.check(refusal.Frame != nil && strings.Contains(refusal.Remark, "restart it in controller mode"), "the advice is: %s", refusal)
	s.stop(master)
	slave.join()
	for _, p := range s.peers { // only the first has refused it
		response := slave.conns[p].callAndHang(p, slave.Elect(false))
		s.check(response.Frame != nil && strings.Contains(response.Remark, "waiting for "+master.Addr), "%s responds: %s", p, response)
	}
	return master, slave
}

func TestEarlySlaveWaitsForItsMaster(t *testing.T) {
	for name, end := range map[string]func(s *roleStory, master, slave *puppet) (winner *puppet){
		"the master returns": func(s *roleStory, master, _ *puppet) *puppet {
			master.joinAsMaster()
			return master
		},
		"the master returns without its messages": func(s *roleStory, master, slave *puppet) *puppet {
			master.log.offset = 0
			master.join()
			slave.call(s.up[1], slave.Elect(false))
			return slave
		},
		"an admin elects the slave": func(s *roleStory, _, slave *puppet) *puppet {
			slave.call(s.up[1], slave.Elect(true))
			return slave
		},
		"the master returns after the peers have restarted": func(s *roleStory, master, slave *puppet) *puppet {
			s.restartPeers()
			s.wait(610) // no timer ends the wait
			s.check(!slave.conns[s.up[1]].callAndHang(s.up[1], slave.Elect(false)).isOK(), "the slave is elected")
			master.joinAsMaster()
			return master
		},
	} {
		t.Run(name, func(t *testing.T) {
			playRoles(t, func(s *roleStory) {
				master, slave := s.convertSlaveFirst()
				winner := end(s, master, slave)
				s.check(winner.record().Master == winner.ID, "the record is %+v", winner.record())
			})
		})
	}
}

// TestMovedMasterDoesNotWaitForItself converts a master that returns at a new address while its old one is still routed.
func TestMovedMasterDoesNotWaitForItself(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		s.wait(60) // the peers reach its port
		s.group("a").brokers[0].halt(vanished)
		moved := s.newBroker(1)
		moved.Cluster, moved.Group, moved.log = cluster, "a", logEnd{-1, 20}
		claim := func() bool { return moved.conns[s.up[0]].callAndHang(s.up[0], moved.Claim()).isOK() }
		s.check(!claim(), "the claim succeeds beside a routed master")
		s.within(180, "the old address is removed", claim)
		moved.join()
		moved.call(s.up[0], moved.Elect(false))
	})
}

func TestDiagnosisOfALoneMaster(t *testing.T) {
	playStory(t, Layout{Voters: 3, Groups: oneGroup}, 45, func(s story) {
		isReported := func() bool {
			return s.metric(s.peers[1], `namesrv_findings\{rule="no-in-sync-slave"\}`) == 1
		}
		slave := s.slaveOf(s.group("a").master().broker)
		restart := s.begin(Stop(slave.name))
		s.wait(110)
		s.check(!isReported(), "a restart is reported")
		s.within(60, "the lone master is reported", isReported)
		restart()
		s.within(45, "the finding ends", func() bool { return !isReported() })
		s.end()
	})
}

// TestEmptyBrokerIsNotToldToCopyItself restarts a master without its store, so that it claims a new ID at its old
// address. Its old ID still counts as alive: the timeout has not passed, or the peers have just started.
func TestEmptyBrokerIsNotToldToCopyItself(t *testing.T) {
	for _, peersRestart := range []bool{false, true} {
		playRoles(t, func(s *roleStory) {
			_, old, emptied, _ := s.form(1)
			old.beats, emptied.Addr = false, old.Addr
			if peersRestart {
				s.restartPeers()
			}
			emptied.call(s.up[0], emptied.Claim())
			for _, request := range []*rocketmq.Frame{emptied.Register(), emptied.Elect(false)} {
				response := emptied.conns[s.up[0]].callAndHang(s.up[0], request)
				s.check(response.Frame != nil && response.Fields["masterAddress"] == "", "request %d gets: %s", request.Code, response)
			}
		})
	}
}
