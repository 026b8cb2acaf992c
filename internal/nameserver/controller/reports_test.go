package controller

import (
	"strings"
	"testing"
	"testing/synctest"

	"namesrv/internal/nameserver/peerpb"
)

// TestReportsOfAReplica promises that a voter believes a read replica until the timeout of the broker, but not against the
// end of a connection. The steps are those of TestConnectionsOfABroker. They happen at the voter, or after a ">" at the
// replica. The step R is a report.
func TestReportsOfAReplica(t *testing.T) {
	for _, tc := range []struct {
		name, steps string
		alive       bool
	}{
		{"knows only the replica", ">h1 R w w", true},
		{"the replica is paused for the timeout", ">h1 R w w w", false},
		{"killed, known only to the replica", ">h1 R >c1 R", false},
		{"killed while the replica is paused", "h1 >h1 R c1", false},
		{"killed while a report is on its way", "h1 >h1 c1 R", false},
		{"has left the voter", "h1 >h1 c1 w R", true},
		{"cut off from the voter", "h1 w w >h1 R w", true},
		{"has left the replica", "h1 >h1 >c1 R", true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				voter, replica := newTestHeartbeats(t), newTestHeartbeats(t)
				for step := range strings.FieldsSeq(tc.steps) {
					if there, atReplica := strings.CutPrefix(step, ">"); atReplica {
						replica.play(there)
					} else if step == "R" {
						voter.Reported("r1", &peerpb.SeenMembers{Brokers: replica.seen()})
					} else {
						voter.play(step)
					}
				}
				if got := voter.of(voter.tables.State().MasterRecord("g"))[1].Alive; got != tc.alive {
					t.Errorf("after %s, alive is %t", tc.steps, got)
				}
			})
		})
	}
}
