package simulator

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// loseMessages ends both brokers of group a at once. One of them loses messages, and starts again. The result starts the other.
func (s story) loseMessages(role string) (short, intact *broker, startIntact func()) {
	s.awaitInSync(30)
	s.wait(12)
	short = s.group("a").master().broker
	if role == "slave" {
		short = s.slaveOf(short)
	}
	intact = s.slaveOf(short)
	startShort, startIntact := s.begin(PowerOff(short.name)), s.begin(PowerOff(intact.name))
	short.log.offset -= 10
	s.wait(12)
	startShort()
	return short, intact, startIntact
}

// wantWait checks that group a has no master, and that every peer says for whom it waits and how to end that.
func (s story) wantWait(awaited *broker, command string) {
	s.check(s.group("a").master() == nil, "%v is master", s.group("a").master())
	for _, p := range s.peers {
		for _, path := range []string{"/v1/replicas", "/v1/findings"} {
			body, _ := p.http("GET", path, "")
			isShown := strings.Contains(string(body), "waiting for "+awaited.run.addr) && strings.Contains(string(body), command)
			s.check(isShown, "%s of %s lacks the wait: %s", path, p, body)
		}
	}
}

// TestShorterLogWaits relies on checkInSync. Only the replica hears the second kind of group, and no peer can query it.
func TestShorterLogWaits(t *testing.T) {
	for _, role := range []string{"master", "slave"} {
		for _, group := range []Group{{}, {Firewalled: true, Knows: "n3"}} {
			group.Mode, group.Slaves = Controlled, 1
			t.Run(fmt.Sprintf("%s/firewalled=%t", role, group.Firewalled), func(t *testing.T) {
				playStory(t, Layout{Voters: 3, Replicas: 1, Groups: []Group{group}}, 25, func(s story) {
					short, intact, startIntact := s.loseMessages(role)
					s.wait(10)
					leader, _ := s.roles("leader")
					s.begin(Crash(leader.name))() // it forgets what was replicated
					s.wait(35)
					s.wantWait(intact, fmt.Sprint("controller elect a ", short.id))
					startIntact()
					s.awaitInSync(45)
					s.end()
				})
			})
		}
	}
}

// TestHeartbeatsDoNotEndTheWait uses brokers that look like running ones while they wait for a role.
func TestHeartbeatsDoNotEndTheWait(t *testing.T) {
	group := Group{Mode: Controlled, Slaves: 1, Settings: []Settings{{BeatsEarly: true}, {BeatsEarly: true}}}
	playStory(t, Layout{Voters: 3, Groups: []Group{group}}, 25, func(s story) {
		s.awaitInSync(30)
		s.wait(12)
		short := s.group("a").master().broker
		intact := s.slaveOf(short)
		startShort, startIntact := s.begin(PowerOff(short.name)), s.begin(PowerOff(intact.name))
		short.log.offset -= 10
		startShort() // before its timeout, so it is still the elected master
		s.wait(25)
		s.wantWait(intact, fmt.Sprint("controller elect a ", short.id))
		leader, _ := s.roles("leader")
		s.begin(Crash(leader.name))() // only it has told the master to wait
		s.wait(25)
		s.check(s.group("a").master() == nil, "the shorter log is elected")
		startIntact()
		s.awaitInSync(45)
		s.end()
	})
}

func TestAdminEndsTheWaitForALongerLog(t *testing.T) {
	for _, role := range []string{"master", "slave"} {
		for _, command := range []string{"elect", "clean"} {
			t.Run(role+"/"+command, func(t *testing.T) {
				playStory(t, Layout{Voters: 3, Groups: oneGroup}, 15, func(s story) {
					short, intact, _ := s.loseMessages(role)
					s.group("a").acked = short.log.end() // the admin accepts the loss
					s.wait(10)
					s.check(s.group("a").master() == nil, "the shorter log is elected")
					method, path := "POST", fmt.Sprint("/v1/replicas/a/master/", short.id)
					if command == "clean" {
						method, path = "DELETE", fmt.Sprint("/v1/replicas/a?id=", intact.id)
					}
					text, ok := s.peers[1].http(method, path, "")
					s.check(ok, "controller %s failed: %s", command, text)
					s.within(10, "the shorter log is master", func() bool { return s.group("a").master() == short.run })
					s.end()
				})
			})
		}
	}
}

// TestBothLogsLoseMessages uses brokers that the peers cannot query, and whose heartbeats need not coincide.
func TestBothLogsLoseMessages(t *testing.T) {
	for _, role := range []string{"master", "slave"} {
		playStory(t, Layout{Voters: 3, Groups: []Group{{Mode: Controlled, Slaves: 1, Firewalled: true}}}, 15, func(s story) {
			_, longer, startLonger := s.loseMessages(role)
			longer.log.offset -= 5
			s.group("a").acked = longer.log.end()
			s.wait(7.5)
			startLonger()
			s.within(20, "the longer log is master", func() bool { return s.group("a").master() == longer.run })
			s.end()
		})
	}
}

// TestLastInSyncBrokerLosesMessages stops the slave first, so that the master is the only in-sync broker.
func TestLastInSyncBrokerLosesMessages(t *testing.T) {
	playStory(t, Layout{Voters: 3, Groups: oneGroup}, 25, func(s story) {
		s.awaitInSync(30)
		s.wait(3) // the peers know only from heartbeats what the slave has
		g := s.group("a")
		master := g.master().broker
		slave := s.slaveOf(master)
		startSlave := s.begin(Stop(slave.name))
		s.within(30, "the slave leaves the in-sync set", func() bool { return len(master.run.inSync) == 1 })
		startMaster := s.begin(Stop(master.name))
		master.log.offset, g.acked = 0, slave.log.end()
		startMaster()
		s.wait(45)
		s.wantWait(slave, fmt.Sprint("controller elect a ", master.id))
		startSlave()
		s.wait(20)
		s.wantWait(master, fmt.Sprint("controller elect a ", slave.id)) // the master had stored more alone
		s.peers[1].http("POST", fmt.Sprint("/v1/replicas/a/master/", slave.id), "")
		s.awaitInSync(45)
		s.end()
	})
}

// replicateAndFallSilent lets a master and its slave report ten messages, and then time out.
func (s *roleStory) replicateAndFallSilent() (epoch int, a, b *puppet) {
	epoch, a, b, _ = s.form(2)
	a.call(s.up[0], a.InSync(epoch, a.record().SyncEpoch, a.ID, b.ID))
	a.log, b.log = logEnd{epoch, 10}, logEnd{epoch, 10}
	s.wait(1)
	b.beats = false
	s.wait(2) // the slave is silent before the master times out, so it is not elected
	s.pause(a)
	return epoch, a, b
}

// TestSlaveIsNotToldAShorterMaster covers the seconds until the master's next request. A slave that copied it would cut its log.
func TestSlaveIsNotToldAShorterMaster(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		epoch, a, b := s.replicateAndFallSilent()
		a.call(s.up[0], a.Register())
		a.call(s.up[0], a.Heartbeat(epoch, 5, time.Minute))
		for _, p := range s.up {
			for _, request := range []*rocketmq.Frame{b.Register(), b.Elect(false)} {
				response := b.conns[p].callAndHang(p, request)
				s.check(response.Frame != nil && response.Fields["masterAddress"] == "", "request %d gets: %s", request.Code, response)
			}
		}
	})
}

// TestPowerCutElectsNoDeadSlave ends the slave's heartbeats just after the master's, so that it times out later.
func TestPowerCutElectsNoDeadSlave(t *testing.T) {
	playStory(t, Layout{Voters: 3, Groups: oneGroup}, 15, func(s story) {
		s.awaitInSync(30)
		master := s.group("a").master().broker
		startMaster := s.begin(PowerOff(master.name))
		s.wait(1.5)
		s.begin(PowerOff(s.slaveOf(master).name))
		s.wait(20)
		startMaster()
		s.within(15, "the master is back", func() bool { return s.group("a").master() == master.run })
		s.end()
	})
}

func TestStrangerIsNotElected(t *testing.T) {
	playStory(t, Layout{Voters: 3, Groups: oneGroup}, 15, func(s story) {
		s.awaitInSync(30)
		s.begin(Stranger("a"))
		s.wait(5)
		s.begin(RestartMaster("a", "power off"))()
		s.awaitInSync(45)
		s.check(len(s.group("a").strangers) == 1, "the stranger has not joined")
		s.end()
	})
}

// TestEarlySlaveNeverDisplacesItsMaster restarts the master without controller mode, and converts it much later.
func TestEarlySlaveNeverDisplacesItsMaster(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		master, slave := s.convertSlaveFirst()
		isElected := func() bool { return slave.conns[s.up[0]].callAndHang(s.up[0], slave.Elect(false)).isOK() }
		for range 22 {
			master.register(0, 0)
			s.check(!isElected(), "the slave is elected beside its master")
			s.wait(30)
		}
		s.wantMaster(master)
		s.stop(master)
		s.check(!isElected(), "the slave is elected while its master restarts")
		s.wait(30)
		s.wantAdvice("election-waits", "waiting for "+master.Addr, fmt.Sprint("controller elect ", puppetGroup, " ", slave.ID))
		master.joinAsMaster()
	})
}

// TestSlaveThatStartsFirstLearnsItsMaster is what seed 534278849 shrank to. With forceRegister=false, a slave whose only
// registration came before its master's was never told where to copy from.
func TestSlaveThatStartsFirstLearnsItsMaster(t *testing.T) {
	layout := Layout{Voters: 3, Sites: 3, Groups: []Group{
		{Slaves: 1, ChecksKeys: true, Settings: []Settings{{QueriesFirst: true, PeriodMS: 10000}, {TimeoutMS: 6000}}},
		{Mode: Controlled, Slaves: 2, Splits: true, Release: "5.5.0", Firewalled: true, Settings: []Settings{
			{PeriodMS: 60000, PartSize: 4}, {QueriesFirst: true, Compresses: true, PeriodMS: 10000, PartSize: 2}, {QueriesFirst: true, PartSize: 4}}},
		{Mode: Controlled, Slaves: 2, Knows: "n2", Firewalled: true, Settings: []Settings{{TimeoutMS: 6000}, {QueriesFirst: true}, {QueriesFirst: true}}},
	}}
	report(t, Run(t, Schedule{Seed: 534278849, Layout: layout, Until: 275, Steps: []Step{RestartGroup("c", "crash").At(161.551).For(4.4)}}))
}

// TestOutOfSyncSlaveMustRegister checks the fix of that case, whatever the order of the brokers.
func TestOutOfSyncSlaveMustRegister(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		epoch, a, b, _ := s.form(2)
		mustRegister := func(p *puppet) bool { return p.call(s.up[0], p.last.QueryDataVersion()).Fields["changed"] == "true" }
		s.check(mustRegister(b) && !mustRegister(a), "only the slave must register")
		a.call(s.up[0], a.InSync(epoch, a.record().SyncEpoch, a.ID, b.ID))
		s.check(!mustRegister(b), "the in-sync slave must register")
	})
}

// TestSlaveWaitsForAStartingMaster covers two brokers that get their roles together. The slave would ask again only after 30 s.
func TestSlaveWaitsForAStartingMaster(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		master, slave := s.newBroker(1), s.newBroker(2)
		master.join()
		slave.join()
		master.call(s.up[0], master.Elect(false))
		epoch := master.record().Epoch
		s.spawn(func() {
			s.wait(0.5)
			master.register(0, epoch)
		})
		s.wantTold(slave.register(2, epoch), master)
	})
}

// TestLaterEpochWaitsForAnAdmin restores volumes that predate the slave's time in sync and as master. Peers that have just
// started cannot tell that slave from a stranger.
func TestLaterEpochWaitsForAnAdmin(t *testing.T) {
	for _, isStranger := range []bool{false, true} {
		playRoles(t, func(s *roleStory) {
			epoch, a, b, _ := s.form(2)
			a.beats, b.beats = false, false
			s.restartPeers()
			a.log, b.log, b.beats = logEnd{epoch, 10}, logEnd{epoch + 1, 20}, true
			isElected := func() bool {
				a.call(s.up[0], a.Heartbeat(a.log.epoch, a.log.offset, time.Minute))
				return a.conns[s.up[0]].callAndHang(s.up[0], a.Elect(false)).isOK()
			}
			for range 8 {
				s.wait(4)
				s.check(!isElected(), "the broker with the earlier epoch is elected")
			}
			a.register(0, epoch) // as after a topic was created on it
			s.check(!isElected(), "a registration ends the wait")
			s.wantAdvice("election-waits", "waiting for "+b.Addr, fmt.Sprint("controller elect ", puppetGroup, " ", b.ID))
			if isStranger {
				s.pause(b)
				s.check(!isElected(), "a restart of the awaited broker ends the wait")
				s.up[0].http("DELETE", fmt.Sprint("/v1/replicas/", puppetGroup, "?id=", b.ID), "")
				s.check(isElected(), "the master still waits")
				return
			}
			b.call(s.up[1], b.Elect(true))
			s.check(b.record().Master == b.ID && b.record().Epoch > b.log.epoch, "the record is %+v", b.record())
		})
	}
}

// TestNewLeaderDoesNotEndTheWait covers a master whose log lacks its epoch, because that began where the previous one did.
// A new leader repeats the notices of such an election.
func TestNewLeaderDoesNotEndTheWait(t *testing.T) {
	playStory(t, Layout{Voters: 3, Groups: oneGroup}, 25, func(s story) {
		s.awaitInSync(30)
		for _, b := range s.group("a").brokers {
			b.log.starts = []epochStart{{0, 0}}
		}
		s.group("a").acked = logEnd{}
		s.loseMessages("master")
		s.wait(40) // the old registration is removed
		leader, _ := s.roles("leader")
		s.begin(Crash(leader.name))
		s.wait(15)
		s.check(s.group("a").master() == nil, "the shorter log is master")
		s.end()
	})
}

// TestNotesEndWithAnEmptiedMaster covers a master that has lost its epochs with its log. What its old slave had must not
// count against a new one.
func TestNotesEndWithAnEmptiedMaster(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		epoch, a, b := s.replicateAndFallSilent()
		_, isCleaned := s.up[0].http("DELETE", fmt.Sprint("/v1/replicas/", puppetGroup, "?id=", b.ID), "")
		a.call(s.up[0], a.Heartbeat(-1, 0, time.Minute))
		a.call(s.up[0], a.Elect(false))
		s.check(isCleaned && a.record().Epoch > epoch, "the record is %+v", a.record())
	})
}

// TestShortTimeoutsDoNotProlongTheWait covers two shorter logs whose timeouts end between their requests.
func TestShortTimeoutsDoNotProlongTheWait(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		epoch, a, b := s.replicateAndFallSilent()
		a.log.offset, b.log.offset = 3, 5
		for _, p := range []*puppet{a, b} {
			p.call(s.up[0], p.Heartbeat(epoch, p.log.offset, time.Second))
			p.conns[s.up[0]].callAndHang(s.up[0], p.Elect(false))
			s.wait(2.5)
		}
		s.check(b.record().Master == b.ID, "the record is %+v", b.record())
	})
}

// TestHeartbeatsDoNotEndTheDoubt is TestLaterEpochWaitsForAnAdmin with a master that sends regular heartbeats while it
// waits, as with skipPreOnline. Only a log that grows shows that it has its role.
func TestHeartbeatsDoNotEndTheDoubt(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		epoch, a, b, _ := s.form(2)
		a.beats, b.beats = false, false
		s.restartPeers()
		a.log, b.log, b.beats = logEnd{epoch, 10}, logEnd{epoch + 1, 20}, true
		s.wait(4)
		a.beats = true
		for _, pause := range []float64{0, 5, 5, 10} { // the last is longer than a peer remembers a wait
			s.wait(pause)
			s.check(!s.getsItsRole(a), "the broker with the earlier epoch gets its role")
		}
		for range 3 {
			a.log.offset++
			s.wait(1)
		}
		s.wait(10)
		s.check(a.record().Master == a.ID, "a master that stores messages still waits: %+v", a.record())
	})
}

// TestOnePeerDoesNotEndTheDoubt has peers that never hear the broker with the later epoch.
func TestOnePeerDoesNotEndTheDoubt(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		epoch, a, b, _ := s.form(2)
		a.beats, b.beats = false, false
		s.restartPeers()
		b.onlyController = s.peers[0]
		a.log, b.log, b.beats = logEnd{epoch, 10}, logEnd{epoch + 1, 20}, true
		s.wait(4)
		a.beats = true
		for range 3 {
			s.check(!s.getsItsRole(a), "the broker with the earlier epoch gets its role")
			s.wait(5)
		}
	})
}

// TestFailoverAfterAResolvedDoubt lets an idle master wait for a stranger, until an admin deletes that stranger. A second
// stranger must not revive the wait.
func TestFailoverAfterAResolvedDoubt(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		epoch, a, b, stranger := s.form(3)
		a.call(s.up[0], a.InSync(epoch, a.record().SyncEpoch, a.ID, b.ID))
		a.beats, b.beats, stranger.beats = false, false, false
		s.restartPeers()
		a.log, b.log, b.beats = logEnd{epoch - 1, 0}, logEnd{epoch - 1, 0}, true
		stranger.log, stranger.beats = logEnd{epoch + 20, 5}, true
		s.wait(3)
		s.check(!s.getsItsRole(a), "the master does not wait")

		stranger.beats = false
		s.wait(10)
		_, isDeleted := s.up[0].http("DELETE", fmt.Sprint("/v1/replicas/", puppetGroup, "?id=", stranger.ID), "")
		s.check(isDeleted && s.getsItsRole(a), "the master still waits: %+v", a.record())
		a.beats = true
		s.wait(15)
		record := a.record()
		a.call(s.up[0], a.InSync(record.Epoch, record.SyncEpoch, a.ID, b.ID))

		second := s.newBroker(4)
		second.log = logEnd{record.Epoch + 20, 5}
		second.join()
		s.wait(5)
		a.beats = false
		s.wait(60)
		s.check(b.record().Master == b.ID, "the slave is not elected: %+v", b.record())
	})
}

// TestIdleMasterBeatsAStranger covers unclean elections, in which no master waits for a later epoch.
func TestIdleMasterBeatsAStranger(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		epoch, a, stranger, _ := s.form(2)
		update := &rocketmq.Frame{Code: rocketmq.CodeUpdateConfig, Body: []byte("enableElectUncleanMaster=true")}
		s.dial(s.up[0]).send(update)
		a.log, stranger.log = logEnd{epoch, 10}, logEnd{epoch + 20, 5}
		s.restartPeers()
		s.wait(10)
		a.beats = false
		s.wait(2.5)
		s.check(s.getsItsRole(a) && a.record().Master == a.ID, "the record is %+v", a.record())
	})
}

// getsItsRole sends the heartbeat and the requests of a starting master.
func (s *roleStory) getsItsRole(p *puppet) bool {
	p.call(s.up[0], p.Register())
	p.call(s.up[0], p.Heartbeat(p.log.epoch, p.log.offset, time.Minute))
	response := p.conns[s.up[0]].callAndHang(s.up[0], p.Elect(false))
	return response.Frame != nil && (response.isOK() || response.Code == masterStays)
}
