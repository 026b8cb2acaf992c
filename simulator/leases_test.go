package simulator

import "testing"

// TestChangesWaitForLeases fails if a leader logs a change while a peer has a lease.
func TestChangesWaitForLeases(t *testing.T) {
	var steps []Step
	for i := range 30 {
		steps = append(steps, Drain("a").At(float64(60+2*i)), Undrain("a").At(float64(61+2*i)))
	}
	play(t, Layout{Voters: 3, Sites: 2, Groups: []Group{{}}}, steps...)
}

// TestNewLeaderWaitsForLeases fails if a leader does not wait for the leases of its predecessor.
func TestNewLeaderWaitsForLeases(t *testing.T) {
	var steps []Step
	for i := range 60 {
		steps = append(steps, TransferAndDrain(peerName(i%3), "a").At(float64(60+2*i)))
	}
	play(t, Layout{Voters: 3, Sites: 1, Groups: []Group{{}}}, steps...)
}
