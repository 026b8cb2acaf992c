package liveness

import "testing"

// TestTransitions checks every pair of a state and an event. Pairs that are not listed must change nothing.
func TestTransitions(t *testing.T) {
	transitions := map[brokerState]map[brokerEvent]brokerState{
		alive:        {chosenAsWitness: witness, intervalMissed: overdue},
		witness:      {intervalMissed: overdue, silenceExcused: spared, connectionsLost: alive},
		overdue:      {pingFailed: probing, silenceExcused: spared},
		probing:      {probeFailed: suspect, silenceExcused: spared, peerRejoined: overdue},
		suspect:      {pingTimedOut: unresponsive, silenceExcused: spared, peerRejoined: overdue},
		spared:       {connectionsLost: alive, peerRejoined: overdue},
		unresponsive: {foundAlive: spared, foundElsewhere: moved, peerRejoined: overdue},
		moved:        {foundAlive: spared, peerRejoined: overdue},
		disconnected: {foundAlive: alive, foundElsewhere: alive},
	}
	for from, changes := range transitions {
		changes[signOfLife], changes[closedByBroker] = alive, disconnected
		for ev := signOfLife; ev <= peerRejoined; ev++ {
			want, isListed := changes[ev]
			if !isListed {
				want = from
			}
			if got := from.next(ev); got != want {
				t.Errorf("state %d after event %d: got %d, want %d", from, ev, got, want)
			}
		}
	}
}
