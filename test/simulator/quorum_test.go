package simulator

import (
	"slices"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// TestWithoutQuorum promises what a peer still does after the other two were killed. It returns the routes of existing topics without
// waiting, and accepts registrations. It refuses all other writes immediately, and they have no effect later. It never claims that
// a topic or a key does not exist. Soon after a second peer has started, writes succeed again.
//
// Known fault (apache/rocketmq#4726): a failed change is reported as successful.
func TestWithoutQuorum(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		steady, changing := invent(1, 10*time.Second), invent(2, 10*time.Second)
		s.renewAt(steady, 2, s.peers...)
		s.renewAt(changing, 2, s.peers...)
		last, others := s.roles("follower")
		l := s.dial(last).send(rocketmq.PutKV(cluster, "before", "1"))
		restartLeader, restartFollower := s.begin(Crash(others[0].name)), s.begin(Crash(others[1].name))
		defer s.keep([]*peer{last}, listed(steady, changing)...)()
		s.awaitIsolated(last)
		s.wait(2)
		for range 100 {
			response, _, isRight := l.look(listed(steady)[0])
			s.check(isRight && time.Since(response.queried) < 5*time.Millisecond, "a known route after %v: %s", time.Since(response.queried), response)
		}
		s.checkResponsesWithoutQuorum(l, steady, changing)
		s.wait(30) // longer than the timeout of the brokers

		restartLeader()
		s.within(3, "a write with two peers", func() bool { return l.query(rocketmq.PutKV(cluster, "after", "1")).isOK() })
		restartFollower()
		s.awaitReady(s.peers...)
		s.wait(15)
		s.seeNow(s.peers, sight{topic: steady.Topics[0], has: `"perm":6`}, sight{topic: steady.Topics[1], has: `"perm":6`})
		for _, p := range s.peers {
			response := s.dial(p).send(rocketmq.GetKV(cluster, "before")).query(rocketmq.GetKV(cluster, "refused"))
			s.check(response.Frame != nil && response.Code == rocketmq.QueryNotFound, "%s has the key whose put was refused: %s", p, response)
		}
	})
}

func (s story) checkResponsesWithoutQuorum(l line, steady, changing rocketmq.Registration) {
	request := func(code int, field, value string) *rocketmq.Frame {
		return &rocketmq.Frame{Code: code, Fields: map[string]string{field: value}}
	}
	changed, newcomer := changing, invent(3, 10*time.Second)
	changed.Counter, changed.Queues = 99, 3
	refused := []*rocketmq.Frame{
		rocketmq.RouteOf("no-such-topic"), rocketmq.GetKV(cluster, "no-such-key"), rocketmq.GetKV(cluster, "before"),
		rocketmq.PutKV(cluster, "refused", "1"), rocketmq.DeleteKV(cluster, "before"), request(rocketmq.CodeAddWrite, "brokerName", steady.Broker),
		request(rocketmq.CodeWipeWrite, "brokerName", steady.Broker), request(rocketmq.CodeDeleteTopic, "topic", steady.Topics[1]),
	}
	accepted := []*rocketmq.Frame{changing.Frame(), changed.Frame(), newcomer.Frame(), newcomer.Unregister(), rocketmq.RegisterTopic("accepted", steady.Broker, 8)}
	for i, f := range slices.Concat(refused, accepted) {
		response := l.query(f)
		isRight := response.isOK() && response.isIsolated()
		if i < len(refused) {
			isRight = response.Frame != nil && response.Code == rocketmq.SystemError
		}
		s.check(isRight && time.Since(response.queried) < 500*time.Millisecond, "request %d %v after %v: %s", f.Code, f.Fields, time.Since(response.queried), response)
	}
}

// followLimit is the seconds within which a peer that is isolated must show a change.
const followLimit = 5

// TestFollowsBrokers promises that a peer that is isolated drops a dead broker, and routes to a moved broker, a new broker and a new
// topic, each within 5 s. A silent broker leaves as fast as with a leader. The other brokers stay all the time.
func TestFollowsBrokers(t *testing.T) {
	for _, voters := range []int{3, 2} {
		playStory(t, Layout{Voters: voters, Groups: []Group{{}, {}, {}, {}, {}}}, 110, func(s story) {
			p, survivor := s.peers[0], s.peers[:1]
			steady, dying, moving, silent := s.broker("a0").run, s.broker("b0").run, s.broker("c0").run, s.broker("d0").run
			for _, other := range s.peers[1:] {
				defer s.begin(Crash(other.name))()
			}
			s.awaitIsolated(p)
			defer s.keepResponding(survivor, listed(steady.registration(), s.broker("e0").run.registration())...)()

			s.awaitRegistration(dying.broker, p)
			defer s.begin(Crash("b0"))()
			s.see(followLimit, survivor, unlisted(dying.addr))
			s.begin(Move("c0"))()
			s.wait(bootTime.Seconds())
			s.see(followLimit, survivor, sight{"c", moving.broker.run.addr, moving.addr})
			s.renewAt(invent(1, 0), 30, p)
			s.see(followLimit, survivor, listed(invent(1, 0))...)
			s.begin(CreateTopic("a"))
			s.see(followLimit, survivor, sight{topic: "a-1", has: steady.addr})
			response := s.dial(p).query(rocketmq.RouteOf("a-1"))
			s.check(response.isOK() && response.isIsolated(), "the route of the new topic: %s", response)

			s.awaitRegistration(silent.broker, p)
			s.seeNow(survivor, listed(silent.registration())...)
			defer s.begin(Hang("d0"))()
			s.see(40, survivor, unlisted(silent.addr))
		})
	}
}

// TestMajorityReturns promises that no route of the surviving peer falls back when the other peers return, and that all peers agree
// within 10 s. The changed brokers register only once, so the others can learn of them only from the survivor.
func TestMajorityReturns(t *testing.T) {
	for _, role := range []string{"leader", "follower"} {
		result := playStory(t, threePeers, 40, func(s story) {
			p, others := s.roles(role)
			steady, dying, moving, growing, leaving, newcomer := invent(1, 0), invent(2, 0), invent(3, 0), invent(4, 0), invent(5, 0), invent(6, 0)
			s.renewAt(steady, 0.5, s.peers...)
			killed := slices.Concat(s.renewAt(dying, 0.5, s.peers...), s.renewAt(moving, 0.5, s.peers...))
			growingLine, leavingLine := s.dial(p).send(growing.Frame()), s.dial(p).send(leaving.Frame())
			restart := s.begin(Crash(others[0].name), Crash(others[1].name))
			s.awaitIsolated(p)
			s.wait(5) // a broker keeps its timeout if it closes its connection soon after a late response

			closeLines(killed...)
			moved := moving
			moved.Addr, moved.LaterMS = "239.8.0.3:10911", 1000
			s.registerAt(moved, p)
			s.registerAt(newcomer, p)
			growing.Topics, growing.Counter = append(growing.Topics, "created"), 2
			growingLine.send(growing.Frame())
			leavingLine.send(leaving.Unregister())
			wants := append(listed(steady, newcomer), unlisted(dying.Addr), unlisted(leaving.Addr),
				sight{topic: "created", has: growing.Addr}, sight{moved.Topics[0], moved.Addr, moving.Addr})
			s.see(followLimit, []*peer{p}, wants...)

			defer s.keepResponding([]*peer{p}, wants...)()
			restart()
			s.agree(10, steady.Topics[0], moved.Topics[0], newcomer.Topics[0], "created")
			s.awaitConfirmed(p, "created")
			s.see(followLimit, s.peers, wants...)
			s.awaitComparison()
		})
		lacksLine(t, result, "different tables")
	}
}

// awaitConfirmed waits until a peer gives the route of a topic as linearizable.
func (s story) awaitConfirmed(p *peer, topic string) {
	s.within(30, p.name+" is no longer alone", func() bool {
		response := p.client.call(p, rocketmq.RouteOf(topic))
		return response.isOK() && !response.isIsolated()
	})
}

// awaitComparison waits until each peer has compared its present tables with those of all others. A difference is in the log.
func (s story) awaitComparison() {
	applied := s.metric(s.peers[0], "namesrv_raft_applied_index")
	for _, p := range s.peers {
		s.within(120, p.name+" has compared its tables", func() bool {
			return s.wait(2) && s.metric(p, "namesrv_tables_compared_index") >= applied && s.metric(p, "namesrv_tables_not_compared") == 0
		})
	}
}

// TestReplacedBrokerStaysAway promises that a peer which is isolated does not show a replaced broker again when its successor has
// ended, too. A hidden broker that returns makes the peer apply its journal anew.
func TestReplacedBrokerStaysAway(t *testing.T) {
	playStory(t, threePeers, 50, func(s story) {
		lone, first, second, sleeper := s.peers[2:], invent(1, 0), invent(1, 0), invent(2, 5*time.Second)
		second.Addr, second.Counter = "239.9.1.1:10911", 2
		old := s.registerAt(first, lone...)
		defer s.begin(Crash("n0"), Crash("n1"))()
		s.awaitIsolated(lone[0])
		moved := s.registerAt(second, lone...)
		defer s.keep(lone, unlisted(first.Addr))()
		closeLines(append(old, moved...)...)
		s.registerAt(sleeper, lone...)
		s.see(30, lone, unlisted(second.Addr), unlisted(sleeper.Addr))
		s.registerAt(sleeper, lone...)
		s.wait(5)
	})
}

// TestDoctorOnLaggingReplacement covers a new peer whose snapshot still lists its predecessor instead of itself.
func TestDoctorOnLaggingReplacement(t *testing.T) {
	playUntil(t, 150, Layout{Voters: 3, Groups: []Group{{}}, SnapshotBytes: 8000},
		DiskSlow("n1", 6).At(100), Replace("n1").At(110),
		shows("n1", "/v1/findings", `"alone"`, "member-down").At(124))
}
