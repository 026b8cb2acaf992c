package simulator

import (
	"regexp"
	"time"

	"namesrv/internal/removalcause"
)

// A closed or silent connection does not prove that a broker is down, so the leader must probe its port first. Responses
// show neither which peer has removed a broker nor why, so this check reads the leader's log.

const (
	commitTime = 5 * time.Second  // the longest that a leader waits for a removal to be committed
	unseenTime = 65 * time.Second // after a restart of all peers, this replaces the timeout of a broker

	unmeasuredProbeTime = 400 * time.Millisecond
)

// evictionLine does not match the local removals of an isolated peer.
var evictionLine = regexp.MustCompile(`liveness: broker removed: broker=(\S+) .*address=(\S+) because="([^"]+)"`)

// evictionWatch is a writer for a peer's log that checks each removal of a broker.
type evictionWatch struct {
	peer *peer
	run  *peerRun
}

// Write runs without the lock of the world.
func (e evictionWatch) Write(line []byte) (int, error) {
	if found := evictionLine.FindStringSubmatch(string(line)); found != nil && e.run.alive.Err() == nil {
		w, name, addr, cause := e.peer.w, found[1], found[2], removalcause.Parse(found[3])
		w.spawn(func() {
			if b := w.occupants[addr]; b != nil && b.group.name == name && e.peer.run == e.run {
				w.checkEviction(e.peer, b, cause)
			}
		})
	}
	return len(line), nil
}

// checkEviction: the leader never removes a running broker before its timeout while it can reach the broker's port.
func (w *world) checkEviction(leader *peer, b *brokerRun, cause removalcause.Cause) {
	probed := time.Now().Add(-verdictTime - commitTime - w.latencyOf(b.group))
	hasRun := b == b.run && b.isAlive() && b.started.Before(probed) // a later run may have another address
	isReachable := b.unreached[leader].Before(probed) && w.net.Admits(leader.host, b.host, uint16(b.port))
	isWrong := hasRun && isReachable && !b.group.isTooSlowFor(leader) && !b.mayBeRemoved(leader, cause)
	w.expect(keepsReachable, !isWrong, b.group.name, "%s has removed %s, whose port it can reach: %s", leader, b, cause.Symptom())
}

// isTooSlowFor reports whether a peer's probe ends before the response, because only the peers that a broker registers
// with measure its latency. See guarantee 1 in docs/reference/guarantees.md.
func (g *group) isTooSlowFor(p *peer) bool {
	return g.delay() >= unmeasuredProbeTime && g.Knows != "" && g.knows[0] != p
}

// mayBeRemoved names the cases in docs/reference/dead-brokers.md in which a response to a probe does not save a broker.
func (r *brokerRun) mayBeRemoved(leader *peer, cause removalcause.Cause) bool {
	switch cause.Kind {
	case removalcause.Silent:
		return r.accepted.Before(r.w.tablesLost) || time.Since(r.accepted) >= r.group.timeout()
	case removalcause.Unseen:
		return time.Since(leader.run.began) >= unseenTime
	case removalcause.Orphan:
		return r.hidesItsRole() || r.mayHaveAnotherRole()
	}
	return false
}

// mayHaveAnotherRole reports whether a broker may be routed in a role that it has lost, or that an election has taken from it.
func (r *brokerRun) mayHaveAnotherRole() bool {
	return r.group.Mode == Controlled && (r.epoch != r.group.epoch || r.accepted.Before(r.group.changed))
}
