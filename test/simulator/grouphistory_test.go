//go:build system || long

package simulator

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

type logCase struct {
	name string
	size int // in-sync brokers at the start
	play func(*logStory)
}

func playLogCases(t *testing.T, layout Layout, cases []logCase) {
	for _, tc := range cases {
		t.Run(tc.name, func(t *testing.T) { playLogs(t, layout, tc.size, tc.play) })
	}
}

// waitForB empties the master while both brokers are down, and starts it first.
func (s *logStory) waitForB() {
	s.halt(s.a, s.b)
	s.a.log.offset = 0
	s.start(s.a)
	s.wantAwaited(s.b)
}

// TestRequestShowsNoLog lets the awaited broker ask restarted peers for its role before they have had its heartbeat.
func TestRequestShowsNoLog(t *testing.T) {
	playLogs(t, threePeers, 2, func(s *logStory) {
		s.waitForB()
		s.restartOneByOne(s.peers...)
		s.b.call(s.up[0], s.b.Register())
		s.b.conns[s.up[0]].callAndHang(s.up[0], s.b.Elect(false))
		s.start(s.a)
		s.wantAwaited(s.b)
		s.start(s.b)
		s.wantElected(s.b)
	})
}

// TestFormerSlaveWaitsForUnheardMaster cuts the power before the record shows what the master has stored alone. The
// former slave then asks for its role between the master's first request and its first heartbeat.
func TestFormerSlaveWaitsForUnheardMaster(t *testing.T) {
	playLogs(t, threePeers, 2, func(s *logStory) {
		s.halt(s.b)
		s.a.beats, s.a.log.offset, s.master = false, 1000, nil
		s.restartPeers()
		s.a.call(s.up[0], s.a.Register())
		s.start(s.b)
		s.wantAwaited(s.a)
		s.start(s.a)
		s.wantElected(s.a)
	})
}

func (s *logStory) stillAwaitsB() {
	s.wait(12) // a peer that has just started gives a master this long for its first heartbeat
	s.start(s.a)
	s.wantAwaited(s.b)
}

// replaceDeadMaster lets the master begin an epoch alone and die for good. Its slaves return with the given logs.
func (s *logStory) replaceDeadMaster(b, c int) {
	s.halt(s.members...)
	s.a.log.offset, s.b.log.offset, s.c.log.offset = max(b, c), b, c
	s.start(s.a)
	s.halt(s.a)
	s.start(s.b)
	s.start(s.c)
	s.followAdvice()
}

// casesWithoutRestarts leave the peers running.
var casesWithoutRestarts = []logCase{
	{"the heartbeats reach different peers", 2, func(s *logStory) {
		s.halt(s.a)
		s.a.onlyController, s.b.onlyController = s.peers[1], s.peers[2]
		s.start(s.a)
		s.store(10)
		s.halt(s.a, s.b)
		s.b.log.offset = 15
		s.start(s.b)
		s.wantAwaited(s.a)
	}},
	{"mqadmin deletes the awaited broker", 2, func(s *logStory) {
		s.waitForB()
		clean := s.b.Request(rocketmq.CodeCleanReplicas, "brokerControllerIdsToClean", fmt.Sprint(s.b.ID))
		s.check(!s.dial(s.up[0]).query(clean).isOK(), "the request is accepted")
		s.stillAwaitsB()
	}},
	{"a master that ran alone restarts empty", 2, func(s *logStory) {
		s.halt(s.b)
		s.store(990)
		s.halt(s.a)
		s.a.log.offset = 0
		s.start(s.a)
		s.start(s.b)
		s.wantAwaited(s.a)
		s.followAdvice()
		s.wantElected(s.b)
	}},
	{"the same beside a running slave, which would cut its log while it waits", 2, func(s *logStory) {
		s.a.call(s.up[0], s.a.InSync(s.epoch, s.a.record().SyncEpoch, s.a.ID))
		s.a.log.offset = 1000
		s.wait(3)
		s.halt(s.a)
		s.a.log.offset = 0
		s.start(s.a)
		s.wantElected(s.b)
	}},
	{"replication stalls inside a large message", 2, func(s *logStory) {
		s.a.log.offset, s.b.log.offset = 100, 60
		s.wait(3)
		s.a.beats, s.b.log.offset = false, 10 // the slave cuts the half message before the master's timeout
		s.halt(s.a)
		s.wantElected(s.b)
	}},
	{"the longer of two former slaves succeeds a deleted master", 3, func(s *logStory) {
		s.replaceDeadMaster(11, 15)
		s.wantElected(s.c)
	}},
	{"a former slave that was catching up has more than another", 3, func(s *logStory) {
		s.halt(s.b)
		s.store(90)
		s.halt(s.c)
		s.store(900)
		s.replaceDeadMaster(500, 100)
		s.wantElected(s.b)
	}},
	{"an asyncLearner has more than a former slave", 2, func(s *logStory) {
		s.c.join()
		s.members, s.staysOut = append(s.members, s.c), []*puppet{s.c}
		s.halt(s.b)
		s.store(990)
		s.replaceDeadMaster(10, 1000)
		s.wantElected(s.c)
	}},
}

func TestElectionsKeepMessages(t *testing.T) {
	playLogCases(t, threePeers, casesWithoutRestarts)
	playLogCases(t, threePeers, []logCase{
		{"a rolling restart during a wait", 2, func(s *logStory) {
			s.waitForB()
			s.restartOneByOne(s.peers...)
			s.stillAwaitsB()
			s.start(s.b)
			s.wantElected(s.b)
		}},
		{"two peers restart, and the third is paused", 2, func(s *logStory) {
			s.waitForB()
			s.restartOneByOne(s.peers[:2]...)
			s.begin(Pause("n2"))
			s.stillAwaitsB()
		}},
		{"the peers restart after the slave has stopped", 2, func(s *logStory) {
			s.halt(s.b)
			s.restartPeers()
			s.a.beats, s.a.log.offset, s.master = false, 0, nil
			s.wait(3)
			s.start(s.a)
			s.wantAwaited(s.b)
		}},
		{"the successor is emptied", 2, func(s *logStory) {
			s.halt(s.a)
			s.halt(s.b)
			s.b.log.offset = 0
			s.start(s.b)
			s.wantAwaited(s.a)
			s.start(s.a)
			s.wantElected(s.a)
		}},
		{"the same, but the master had stored more after its last heartbeat", 2, func(s *logStory) {
			s.a.log.offset += 5
			s.b.log = s.a.log
			s.halt(s.a)
			s.halt(s.b)
			s.b.log.offset = 0
			s.start(s.b)
			s.start(s.a)
			s.wantElected(s.a)
		}},
		{"a power cut of the whole site", 2, func(s *logStory) {
			s.wait(65)
			s.a.beats, s.b.beats, s.master = false, false, nil
			s.restartPeers()
			s.a.log.offset = 0
			s.start(s.a)
			s.wantAwaited(s.b)
		}},
		{"a slave starts before the peers have heard of its master", 2, func(s *logStory) {
			s.halt(s.a, s.b)
			s.restartPeers()
			s.b.call(s.up[0], s.b.Heartbeat(s.epoch, 10, time.Minute))
			response := s.b.conns[s.up[0]].callAndHang(s.up[0], s.b.Elect(false))
			s.check(response.Frame != nil && response.Fields["masterAddress"] != s.a.Addr, "it would copy any log: %s", response)
		}},
		{"a master sends heartbeats before it can register", 2, func(s *logStory) {
			epoch := s.epoch
			s.a.beats = false
			s.restartPeers()
			s.a.beats = true
			s.wait(5)
			s.start(s.a)
			s.check(s.epoch > epoch, "it begins epoch %d again", epoch)
		}},
	})
}

func TestSlaveIsConvertedWhileItsMasterIsDown(t *testing.T) {
	for _, slaveMoves := range []bool{false, true} {
		playRoles(t, func(s *roleStory) {
			master, slave := s.newBroker(2), s.newBroker(1)
			master.register(0, 0)
			slave.register(1, 0)
			s.stop(master, slave)
			if slaveMoves {
				slave = s.newBroker(1)
			}
			master.log, slave.log = logEnd{-1, 20}, logEnd{-1, 10}
			slave.join()
			s.check(!s.getsItsRole(slave), "the slave is elected")
			s.wait(30)
			s.wantAdvice("election-waits", "waiting for "+master.Addr)
			master.joinAsMaster()
		})
	}
}

// TestNewSlaveWaitsForItsMaster covers an empty store that was refused beside its master.
func TestNewSlaveWaitsForItsMaster(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		master, slave := s.convertSlaveFirst()
		slave.log.offset = 0
		s.wait(2)
		s.check(!s.getsItsRole(slave), "the empty store is elected")
		master.joinAsMaster()
	})
}

// TestTwoNewSlavesWaitForTheirMaster covers slaves that are refused in turn. Neither may take the other's vacancy.
func TestTwoNewSlavesWaitForTheirMaster(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		first, second, master := s.newBroker(1), s.newBroker(1), s.newBroker(2)
		first.log, master.log = logEnd{-1, 0}, logEnd{-1, 20}
		master.register(0, 0)
		claimInTurn := func() (lastEntry float64) {
			for _, slave := range []*puppet{first, second} {
				s.check(!slave.conns[s.up[0]].callAndHang(s.up[0], slave.Claim()).isOK(), "%s gets an ID", slave.Addr)
			}
			return s.metric(s.up[0], "namesrv_raft_applied_index")
		}
		before, after := claimInTurn(), claimInTurn()
		s.check(before > 0 && after == before, "repeated requests move the log from entry %v to %v", before, after)
		s.stop(master)
		first.join()
		s.check(!s.getsItsRole(first), "the empty store is elected")
		master.joinAsMaster()
	})
}

// TestRestartsOfPeersChangeNoElection plays random histories twice: once as they are, and once with restarts of any or
// all peers between the steps. The same brokers must be elected, and the same ones awaited.
func TestRestartsOfPeersChangeNoElection(t *testing.T) { compareHistories(t, 1, 2) }

func compareHistories(t *testing.T, firstSeed, lastSeed uint64) {
	for seed := firstSeed; seed <= lastSeed; seed++ {
		var traces [2][]string
		for i := range traces {
			playLogs(t, threePeers, 2+int(seed%2), func(s *logStory) {
				if i == 1 {
					s.whenQuiet = s.restartAtRandom(rand.New(rand.NewPCG(seed, 1)))
				}
				traces[i] = s.playHistory(rand.New(rand.NewPCG(seed, 2)))
			})
		}
		if !slices.Equal(traces[0], traces[1]) {
			t.Errorf("seed %d:\nwithout restarts: %q\nwith restarts:    %q", seed, traces[0], traces[1])
		}
	}
}

func (s *logStory) restartAtRandom(random *rand.Rand) func() {
	return func() {
		switch random.IntN(4) {
		case 0:
			s.restartPeers()
		case 1:
			s.restartOneByOne(s.peers...)
		case 2:
			s.restartOneByOne(pick(random, s.peers))
		}
		s.wait(11) // until they no longer expect a first heartbeat from a dead master
	}
}

// playHistory returns what each step has done, and who was elected or awaited afterwards.
func (s *logStory) playHistory(random *rand.Rand) (trace []string) {
	for range 14 {
		p, what := pick(random, s.members), ""
		switch choice := random.IntN(6); {
		case !p.beats && choice < 3:
			p.log.offset, what = p.log.offset*choice/3, "starts with less"
			s.start(p)
		case !p.beats:
			what = "starts"
			s.start(p)
		case choice < 1:
			what = "and all others halt"
			s.halt(s.members...)
		case choice < 4:
			what = "halts"
			s.halt(p)
		default:
			what = "runs"
			s.store(10)
		}
		outcome := fmt.Sprint(s.currentWait())
		if s.master != nil {
			outcome = fmt.Sprint(s.master.ID, " has ", s.master.log.offset)
		}
		trace = append(trace, fmt.Sprint(p.ID, " ", what, ": ", outcome))
	}
	return trace
}
