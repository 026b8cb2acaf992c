package simulator

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/cluster/lease"
	"namesrv/internal/testutil/rocketmq"
)

// TestWriteRevokesLease fails if a holder keeps its lease after acknowledging the revocation.
func TestWriteRevokesLease(t *testing.T) {
	playLeases(t, func(s leaseStory) {
		s.acquireLease(s.holder)
		s.begin(DiskHangs(s.holder.name)) // otherwise it applies the write, which hides a leftover lease
		s.createTopic(s.leader)
		s.checkNotStale()
	})
}

// TestLostRevocationWaitsOutLease fails if the leader commits a write before an unreachable holder's lease expires.
func TestLostRevocationWaitsOutLease(t *testing.T) {
	playLeases(t, func(s leaseStory) {
		s.acquireLease(s.holder)
		s.begin(Cut(s.leader.name, s.holder.name))
		s.createTopic(s.leader)
		s.checkNotStale()
	})
}

// TestRefusedRevocationWaitsOutLease fails if the leader takes a refused connection for the death of the holder.
func TestRefusedRevocationWaitsOutLease(t *testing.T) {
	playLeases(t, func(s leaseStory) {
		s.acquireLease(s.holder)
		s.rejectAtHolder()
		s.createTopic(s.leader)
		s.checkNotStale()
	})
}

// TestRevocationSupersedesLease fails if a holder accepts a grant that arrives after its revocation.
func TestRevocationSupersedesLease(t *testing.T) {
	playLeases(t, func(s leaseStory) {
		deliver := s.delayGrant()
		s.begin(DiskHangs(s.holder.name))
		s.createTopic(s.leader)
		deliver()
		s.wait(0.002)
		s.checkNotStale()
	})
}

// TestPausedHolderLosesLease pauses a holder with a renewal in its socket buffer. It fails if the old lease outlasts
// the pause, or if the new one counts from its arrival.
func TestPausedHolderLosesLease(t *testing.T) {
	playLeases(t, func(s leaseStory) {
		deliver := s.delayGrant()
		resume := s.begin(Pause(s.holder.name))
		s.begin(Cut(s.leader.name, s.holder.name)) // a buffered revocation would end the lease too
		deliver()
		s.createTopic(s.leader)
		resume()
		s.wait(0.002)
		s.checkNotStale()
	})
}

// TestNewLeaderWaitsForLeases fails if a new leader ignores its predecessor's lease at a holder that it cannot reach.
func TestNewLeaderWaitsForLeases(t *testing.T) {
	playLeases(t, func(s leaseStory) {
		s.acquireLease(s.holder)
		s.begin(Cut(s.other.name, s.holder.name))
		s.transferToOther()
		s.createTopic(s.other)
		s.checkNotStale()
	})
}

// TestRemovalEndsLease fails if a lease outlasts its holder's membership, because the next leader revokes only the
// leases of members.
func TestRemovalEndsLease(t *testing.T) {
	playLeases(t, func(s leaseStory) {
		s.acquireLease(s.holder)
		s.rejectAtHolder() // if packets were dropped, the lease would expire during the checks before the removal
		// Do not wait for the response: it follows the write of an event, which ends the lease too.
		s.spawn(func() { s.leader.http(http.MethodDelete, "/v1/members/"+s.holder.name, "") })
		s.within(1, "the holder is removed", func() bool {
			var members []api.Member
			return s.leader.get("/v1/members", &members) && len(members) == 2
		})
		s.transferToOther()
		s.createTopic(s.other)
		s.checkNotStale()
	})
}

// leaseStory is a story about three voters, named after their roles at its start.
type leaseStory struct {
	story
	leader, holder, other *peer
}

// leaseBroker has the topic that the holders are queried for. It is missing until createTopic.
var leaseBroker = invent(1, time.Minute)

// playLeases ends the run with the story, so faults need not be undone.
func playLeases(t *testing.T, do func(leaseStory)) {
	t.Helper()
	playStory(t, threePeers, 10, func(s story) {
		leader, followers := s.roles("leader")
		do(leaseStory{s, leader, followers[0], followers[1]})
		s.end()
	})
}

func (s leaseStory) query(p *peer, timeout time.Duration) reply {
	return s.newProcess(p.host).callWithin(timeout, p, rocketmq.RouteOf(leaseBroker.Topics[0]))
}

// requestLease makes a peer busy, and reports whether it can then serve a query without a read index.
func (s leaseStory) requestLease(p *peer) bool {
	for range 3 {
		s.query(p, callLimit)
	}
	defer p.run.DelayResponses()()
	return s.query(p, 2*time.Millisecond).Frame != nil
}

// acquireLease returns when a peer has a lease that is only a few milliseconds old.
func (s leaseStory) acquireLease(p *peer) {
	s.within(5, p.name+" has a lease", func() bool {
		s.query(p, callLimit)
		s.query(p, callLimit)
		p.readValue() // a KV read always needs a read index, which renews an older lease
		return s.requestLease(p)
	})
}

// delayGrant makes the leader renew the holder's lease, and holds back the grant until deliver is called.
func (s leaseStory) delayGrant() (deliver func()) {
	s.acquireLease(s.holder)
	deliver = s.holder.run.DelayResponses()
	s.spawn(s.holder.readValue)
	s.wait(0.002)
	return deliver
}

// rejectAtHolder makes all requests from other peers to the holder fail at once, for the rest of the run.
func (s leaseStory) rejectAtHolder() {
	s.fault(func() {})
	s.holder.run.Reject()
}

func (s leaseStory) transferToOther() {
	s.check(s.postAt(s.leader, "/v1/leader", fmt.Sprintf(`{"to":%q}`, s.other)), "the transfer to %s failed", s.other)
}

// createTopic returns when a client has seen the new topic at a peer.
func (s leaseStory) createTopic(p *peer) {
	s.registerAt(leaseBroker, p)
	response := s.query(p, callLimit)
	s.check(response.isOK() && !response.isIsolated(), "%s has not committed the topic: %s", p, response)
}

// checkNotStale fails if the holder denies the topic. Without a lease, it may also wait or return an error.
func (s leaseStory) checkNotStale() {
	response := s.query(s.holder, lease.Time)
	s.check(response.over != nil, "%s refused the connection", s.holder)
	isStale := response.Frame != nil && response.Code == rocketmq.TopicNotExist
	s.check(!isStale, "stale read at %s: %s", s.holder, response)
}
