package simulator

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// TestLinksCut promises that a peer that is cut off from the others gives no stale response and loses no write that it has
// acknowledged. No broker is removed, although the cut lasts longer than their timeout.
func TestLinksCut(t *testing.T) {
	incoming := func(victim, a, b string) []Step { return []Step{CutOneWay(a, victim), CutOneWay(b, victim)} }
	outgoing := func(victim, a, b string) []Step { return []Step{CutOneWay(victim, a), CutOneWay(victim, b)} }
	both := func(victim, a, b string) []Step { return []Step{Cut(victim, a), Cut(victim, b)} }
	oneLink := func(victim, a, _ string) []Step { return []Step{CutOneWay(victim, a)} }
	cases := []struct {
		role string
		cuts func(victim, a, b string) []Step
	}{
		{"leader", both}, {"follower", both}, {"leader", incoming}, {"leader", outgoing},
		{"follower", incoming}, {"follower", outgoing}, {"leader", oneLink},
	}
	result := playStory(t, Layout{Voters: 3, Groups: []Group{{Mode: Acting}, {Mode: Acting}, {}}}, 40, func(s story) {
		defer s.keep(s.peers, s.layoutListed()...)()
		for i, c := range cases {
			victim, others := s.roles(c.role)
			stop := s.writeBesideACut(fmt.Sprint("cut-", i), victim, others)
			s.wait(0.2)
			heal := s.begin(c.cuts(victim.name, others[0].name, others[1].name)...)
			s.wait(12)
			verify := stop()
			heal()
			s.awaitReady(s.peers...)
			verify()
		}
	})
	lacksLine(t, result, "broker removed")
}

// writeBesideACut counts up a key at the other peers, and reads it at the victim to find stale responses. To find lost writes, it
// writes more keys at the victim. Call stop before the cut ends, and verify when all peers are ready again.
func (s story) writeBesideACut(key string, victim *peer, others []*peer) (stop func() (verify func())) {
	var stopped bool
	var written int
	var writtenAt time.Time
	var atVictim []string
	repeat := func(p *peer, do func(l line, turn int)) {
		s.spawn(func() {
			for l, turn := s.dial(p), 1; !stopped && s.sleep(s.ctx, s.upTo(200*time.Millisecond)); turn++ {
				do(l, turn)
			}
		})
	}
	read := func(l line) reply {
		least := written // in one assignment with the request, Go may read it after the response
		response := l.query(rocketmq.GetKV(cluster, key))
		if response.Frame != nil && response.Code != rocketmq.SystemError {
			value, _ := strconv.Atoi(response.Fields["value"])
			s.check(value >= least, "%s answers %d, but %d was acknowledged before", l.to, value, least)
		}
		return response
	}
	repeat(others[0], func(l line, turn int) {
		l.to = others[turn%2] // one of them may be unable to reach the leader
		if l.query(rocketmq.PutKV(cluster, key, strconv.Itoa(written+1))).isOK() {
			written, writtenAt = written+1, time.Now()
		}
	})
	repeat(victim, func(l line, turn int) {
		if own := fmt.Sprint(key, "-", turn); l.query(rocketmq.PutKV(cluster, own, own)).isOK() {
			atVictim = append(atVictim, own)
		}
	})
	for range 4 {
		repeat(victim, func(l line, _ int) { read(l) })
	}
	return func() func() {
		stopped = true
		s.check(time.Since(writtenAt) < 5*time.Second, "the peers with a quorum acknowledge no writes")
		return func() {
			for _, p := range s.peers {
				l := s.dial(p)
				s.within(10, p.name+" answers again", func() bool { return read(l).isOK() })
				for _, own := range atVictim {
					l.send(rocketmq.GetKV(cluster, own))
				}
			}
		}
	}
}

// TestEachBrokerAtOnePeer promises that all peers show the same brokers if each broker is connected to a single peer, even while
// two of the peers cannot reach each other for longer than the timeout of the brokers.
//
// Known fault (apache/rocketmq#4807): two servers give different routes for one topic.
func TestEachBrokerAtOnePeer(t *testing.T) {
	layout := Layout{Voters: 3, Groups: []Group{{Mode: Acting, Knows: "n0"}, {Mode: Acting, Knows: "n1"}, {Mode: Acting, Knows: "n2"}}}
	result := playStory(t, layout, 40, func(s story) {
		defer s.keep(s.peers, s.layoutListed()...)()
		for _, role := range []string{"leader", "follower"} {
			s.agree(1, "a", "b", "c")
			p, others := s.roles(role)
			heal := s.begin(Cut(p.name, others[1].name))
			s.wait(30)
			heal()
			s.awaitReady(s.peers...)
		}
		s.agree(5, "a", "b", "c")
	})
	lacksLine(t, result, "broker removed")
}
