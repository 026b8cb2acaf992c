package simulator

import (
	"fmt"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// TestCutOffDuringElection promises that a peer which is cut off from the others shows the master that they have elected, as soon
// as it registers there. The old master cannot take its place again, and the peer elects nobody.
func TestCutOffDuringElection(t *testing.T) {
	result := playStory(t, threePeers, 10, func(s story) {
		p, other := s.peers[0], s.peers[1]
		first, second := s.electFirstOfTwo()
		old, successor := inRole(first, 0, 1), inRole(second, 0, 2)
		oldLine, successorLine := s.dial(p).send(old.Frame()), s.dial(p).send(inRole(second, 2, 1).Frame())

		heal := s.begin(Cut("n0", "n1"), Cut("n0", "n2"))
		s.awaitIsolated(p)
		s.awaitReady(s.peers[1:]...)
		beating := s.dial(other).send(second.Heartbeat(0, 0, 2*time.Minute)) // only a broker with heartbeats replaces a master that hangs
		beating.every(0, 500*time.Millisecond, func() { beating.query(second.Heartbeat(0, 0, 2*time.Minute)) })
		text, ok := other.http("POST", "/v1/replicas/elected/master/2", "")
		s.check(ok, "the election has failed: %s", text)
		s.registerAt(successor, other)
		for _, f := range []*rocketmq.Frame{first.Elect(true), first.Elect(false), first.Info()} {
			s.check(!s.dial(p).query(f).isOK(), "the peer that is cut off has answered request %d as a controller", f.Code)
		}
		s.see(followLimit, s.peers[:1], sight{topic: "elected", has: `"0":"` + old.Addr})

		successorLine.send(successor.Frame())
		defer s.keepResponding(s.peers, sight{topic: "elected", has: `"0":"` + successor.Addr})()
		oldLine.query(old.Frame()) // the old master does not know of the election; only the routes matter
		old.Topics, old.Counter = append(old.Topics, "created"), 2
		oldLine.query(old.Frame())
		s.wait(1)

		heal()
		s.awaitConfirmed(p, "elected")
		s.agree(10, "elected")
		s.awaitComparison()
		response := s.dial(p).query(first.Info())
		if s.check(response.isOK(), "the controller answers: %s", response); response.isOK() {
			e, err := rocketmq.ElectedIn(response.Frame)
			s.check(err == nil && e.Master == 2 && e.Epoch == 2, "the controller has %+v, %v; want master 2 in epoch 2", e, err)
		}
	})
	lacksLine(t, result, "different tables")
}

// electFirstOfTwo invents a group in controller mode with two brokers in sync. Their only heartbeat lasts for two minutes.
func (s story) electFirstOfTwo() (master, slave rocketmq.GroupMember) {
	join := func(id int) rocketmq.GroupMember {
		r := rocketmq.GroupMember{Cluster: "invented", Group: "elected", ID: id, Addr: fmt.Sprintf("239.9.0.%d:10911", id)}
		s.dial(s.peers[1]).send(r.Claim())
		for _, p := range s.peers {
			s.dial(p).send(r.Heartbeat(0, 0, 2*time.Minute))
		}
		return r
	}
	master, slave = join(1), join(2)
	s.dial(s.peers[1]).send(master.Elect(false), master.InSync(1, 1, 1, 2))
	return master, slave
}

// inRole returns how a broker registers with a role, which is 0 for the master, in an epoch.
func inRole(r rocketmq.GroupMember, role, epoch int) rocketmq.Registration {
	return rocketmq.Registration{Cluster: r.Cluster, Broker: r.Group, Addr: r.Addr, ID: role, Epoch: epoch, Counter: 1,
		Topics: []string{r.Group, r.Group + "-more"}}
}

// TestCutOffKnowsItsLimits promises that a peer which is cut off keeps a broker that it has never heard, beyond the timeout of that
// broker. It never says that a topic does not exist, be it new at the majority, or without a live broker.
func TestCutOffKnowsItsLimits(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		const timeout = 5 * time.Second
		p, others := s.peers[0], s.peers[1:]
		steady, dying, silent, unseen, unknown := invent(1, timeout), invent(2, timeout), invent(3, timeout), invent(4, timeout), invent(5, timeout)
		s.renewAt(steady, 0.5, s.peers...)
		s.renewAt(unseen, 0.5, others...)
		dyingLine, silentLine := s.renewAt(dying, 0.5, p)[0], s.renewAt(silent, 0.5, p)[0]

		defer s.begin(Cut("n0", "n1"), Cut("n0", "n2"))()
		s.awaitIsolated(p)
		defer s.keepResponding(s.peers[:1], listed(unseen, steady)...)()
		s.awaitReady(others...)
		s.renewAt(unknown, 0.5, others...)
		s.wait(5) // a broker keeps its timeout if it closes its connection soon after a late response
		closeLines(dyingLine)
		silentLine.resumed = make(chan struct{}) // the broker hangs
		s.see(followLimit, s.peers[:1], unlisted(dying.Addr))
		s.see(timeout.Seconds()+10, s.peers[:1], unlisted(silent.Addr))
		s.wait(timeout.Seconds()) // the broker that was never heard would be overdue, too

		for _, topic := range []string{unknown.Topics[0], dying.Topics[0], silent.Topics[0], "never-created"} {
			response := s.dial(p).query(rocketmq.RouteOf(topic))
			isRight := response.Frame != nil && response.Code == rocketmq.SystemError || response.isOK() && response.isIsolated()
			s.check(isRight, "topic %s: %s; want an error, or its last known route with a remark", topic, response)
		}
	})
}
