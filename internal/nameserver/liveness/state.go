package liveness

import (
	"slices"
	"time"
)

// brokerState is what one peer believes about a broker. A ping is a request over the broker's own connections, and a probe is
// a request over a new connection to its registered address. internal/nameserver/DESIGN.md has the diagram.
type brokerState int

const (
	alive        brokerState = iota // this peer has no evidence of a failure
	witness                         // pinged to test the network, because another broker is overdue
	overdue                         // pinged because its registration is late
	probing                         // has not responded to the ping, and a probe is in flight
	suspect                         // the probe has failed too
	spared                          // silent, but keeps its full timeout
	unresponsive                    // silent, and reported to the leader
	moved                           // silent here, but connected to another peer
	disconnected                    // has closed its last connection, and is reported to the leader
)

// brokerEvent is an observation that can change a state.
type brokerEvent int

const (
	signOfLife      brokerEvent = iota // a request, or a response to a ping
	chosenAsWitness                    // see pingWitnessesLocked
	intervalMissed                     // no request within the broker's registration interval
	pingFailed                         // no response for probeAfter
	probeFailed                        // the probe of an overdue broker has found it absent
	silenceExcused                     // that probe has not failed, it suggests a paused ordered master, or most are silent
	pingTimedOut                       // no response for pingTimeout
	foundAlive                         // the broker has responded to the last probe before its removal
	foundElsewhere                     // another peer has a connection from the broker
	closedByBroker                     // the broker has closed its last connection
	connectionsLost                    // the last connection has ended, for whatever reason
	peerRejoined                       // this peer was partitioned, so the silence so far proves nothing
)

// next returns the state after an event. An event that does not apply to a state leaves it unchanged.
func (s brokerState) next(ev brokerEvent) brokerState {
	switch {
	case ev == signOfLife:
		return alive
	case ev == closedByBroker:
		return disconnected
	case ev == chosenAsWitness && s == alive:
		return witness
	case ev == intervalMissed && s.in(alive, witness):
		return overdue
	case ev == pingFailed && s == overdue:
		return probing
	case ev == probeFailed && s == probing:
		return suspect
	case ev == pingTimedOut && s == suspect:
		return unresponsive
	case ev == silenceExcused && s.in(witness, overdue, probing, suspect):
		return spared
	case ev == foundAlive && s.in(unresponsive, moved):
		return spared
	case ev == foundElsewhere && s == unresponsive:
		return moved
	case ev == foundAlive && s == disconnected, ev == foundElsewhere && s == disconnected:
		return alive
	case ev == connectionsLost && s.in(witness, spared): // an overdue broker can still be probed
		return alive
	case ev == peerRejoined && s.isSilent():
		return overdue
	}
	return s
}

func (s brokerState) in(states ...brokerState) bool { return slices.Contains(states, s) }

// awaitsPing reports whether a ping is outstanding.
func (s brokerState) awaitsPing() bool { return !s.in(alive, disconnected) }

// isSilent reports whether the broker has failed to respond or to register on time.
func (s brokerState) isSilent() bool { return s.awaitsPing() && s != witness }

// isGone reports whether this peer tells the leader that the broker may be dead.
func (s brokerState) isGone() bool { return s.in(unresponsive, disconnected) }

// transitionLocked applies an event to a session. No other code changes a session's state.
func (s *Sessions) transitionLocked(e *session, ev brokerEvent, now time.Duration) {
	before := e.state
	e.state = before.next(ev)
	if ev == signOfLife {
		e.aliveAt = now
	}
	e.trackGoneTime(ev)
	if !e.state.awaitsPing() {
		e.ping = nil
	}
	if e.state != before && e.state.isGone() {
		s.reportGoneLocked(e, now)
	}
}
