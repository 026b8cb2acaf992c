package simulator

import (
	"bytes"
	"fmt"
	"net/http"
	"testing"

	"namesrv/internal/testutil/rocketmq"
)

// unsettleMembers tells the checks that it is unknown who votes, until the result is called.
func (s story) unsettleMembers() (end func()) {
	s.memberChanges++
	return s.fault(func() { s.memberChanges-- })
}

func (s story) removePeer(p *peer) {
	s.within(30, p.name+" is removed", func() bool { return p.remove(p.name) })
}

// awaitOutOfService waits until a peer's status has a text, and checks that clients cannot use it.
func (s story) awaitOutOfService(p *peer, status string) {
	s.within(10, p.name+" says: "+status, func() bool {
		text, _ := p.http(http.MethodGet, "/v1/members", "")
		return bytes.Contains(text, []byte(status)) && bytes.Contains(text, []byte("namesrv cluster join"))
	})
	s.wait(10) // a restarted peer opens its client port after five seconds without a leader
	s.check(p.client.call(p, rocketmq.RouteOf(sharedTopic)).over == nil, "%s accepts clients", p)
	s.check(!s.isReady(p), "%s is ready", p)
}

func TestEveryPeerRejoinsDespiteCrashes(t *testing.T) {
	var steps []Step
	for write := range 1 + setAsideWrites {
		steps = append(steps, Rejoin(peerName(write%3), write).At(float64(10+15*write)))
	}
	result := play(t, Layout{Voters: 3, Groups: []Group{{}}, SnapshotBytes: 8_000}, steps...)
	if got := result.Reached[crashedInMove]; got != setAsideWrites {
		t.Errorf("%d crashes during a move, want %d", got, setAsideWrites)
	}
}

func TestRemovedPeerOutlastsAFullDisk(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		defer s.unsettleMembers()()
		p, _ := s.roles("follower")
		freeSpace := s.begin(DiskFull(p.name))
		s.removePeer(p)
		s.within(20, "the log names the cause", func() bool { return s.countLines("data aside; retrying") > 0 })
		freeSpace()
		s.awaitOutOfService(p, "To retire it, stop it")
		s.within(20, "it rejoins", p.join)
	})
}

// TestWaitingPeersFormNoCluster restarts two removed peers and an empty one with their original bootstrap flags.
func TestWaitingPeersFormNoCluster(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		s.unsettleMembers()
		for _, p := range s.peers[1:] {
			s.removePeer(p)
			s.awaitOutOfService(p, "waits to rejoin")
		}
		restart := s.begin(Crash("n0"), Crash("n1"), Crash("n2"))
		s.peers[0].dir = s.newDir()
		restart()
		s.awaitOutOfService(s.peers[1], "waits to rejoin")
		for _, p := range s.peers {
			s.check(identityIn(p.dir).UUID == "", "%s has formed a cluster", p)
		}
		s.end()
	})
}

// TestSuccessorsConfirmARemoval gives both other voters new member IDs while a removed peer is down.
func TestSuccessorsConfirmARemoval(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		defer s.unsettleMembers()()
		away := s.peers[2]
		restart := s.stopPeer(away)
		s.removePeer(away)
		for _, p := range away.others() {
			s.removePeer(p)
			s.within(30, p.name+" rejoins", p.join)
		}
		restart()
		s.within(20, "it rejoins", away.join)
	})
}

func TestUnconfirmedRemovalSendsClientsElsewhere(t *testing.T) {
	for _, absence := range []func(string) Step{Stop, Isolate} {
		t.Run(fmt.Sprint(absence("n2")), func(t *testing.T) {
			playStory(t, threePeers, 40, func(s story) {
				s.unsettleMembers()
				away, comeBack := s.peers[2], s.begin(absence("n2"))
				s.wait(5)
				s.removePeer(away)
				s.removePeer(s.peers[1])
				s.stopPeer(s.peers[1])
				comeBack()
				s.awaitOutOfService(away, "n0 reports that this peer was removed")
				s.check(!identityIn(away.dir).Removed, "one member's claim has changed its data")
				s.end()
			})
		})
	}
}

// TestWrongRemovalClaimEnds restores a volume from before the removal, so that a majority contradicts the claim.
func TestWrongRemovalClaimEnds(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		s.unsettleMembers()
		restored, away := s.peers[1], s.peers[2]
		comeBack := s.stopPeer(away)
		s.begin(Copy(restored.name))
		s.removePeer(away)
		s.wait(1)
		restart := s.begin(Crash(restored.name))
		comeBack()
		s.awaitOutOfService(away, "n0 reports that this peer was removed")

		s.begin(Crash("n0"))
		restored.dir = restored.copied.dir
		s.loseAfter(restored.copied.moment)
		restart()
		s.awaitReady(away)
		s.end()
	})
}

// TestRecoveringARemovedPeerStopsNobody recovers a peer that the members still list in --join.
func TestRecoveringARemovedPeerStopsNobody(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		s.unsettleMembers()
		p := s.peers[2]
		s.removePeer(p)
		s.awaitOutOfService(p, "waits to rejoin")
		restart := s.begin(Crash(p.name))
		recoverDir(p.dir)
		p.client.Kill() // its responses would contradict those of the cluster
		restart()
		s.within(20, "both members warn", func() bool { return s.countLines("remove it from --join", "peer n2:") == 2 })
		for _, member := range p.others() {
			s.awaitFinding(member, "split-brain")
		}
		s.awaitReady(p.others()...)
		s.end()
	})
}

// TestRemovedPeerFinishesItsQueries removes a peer while a query waits for its disk.
func TestRemovedPeerFinishesItsQueries(t *testing.T) {
	playStory(t, threePeers, 40, func(s story) {
		s.unsettleMembers()
		p, others := s.roles("follower")
		s.begin(DiskHangs(p.name))
		others[0].put("app", "key", "value")
		s.spawn(func() { s.removePeer(p) })
		s.wait(0.3)
		response := p.client.call(p, rocketmq.RouteOf(sharedTopic))
		s.check(response.isOK(), "the query has failed: %s", response)
		s.check(s.countLines("this peer stops serving") == 1, "the query did not overlap the removal")
		s.end()
	})
}
