package findings

import "testing"

func TestElectionWaits(t *testing.T) {
	s := Input{Waits: []ElectionWait{{Group: "a", Reason: "waiting for h:2, because h:1 has lost replicated messages",
		Awaited: []string{"h:2"}, Remedy: "start it", Command: "namesrv controller elect a 1"}}}
	testRule(t, electionWaits, []ruleTest{
		{"no wait", Input{}, nil},
		{"a shorter log", s, []string{"Broker a has no master, because its election is waiting for h:2"}},
	})
	checkFix(t, Reported(electionWaits(&s)), "namesrv controller elect a 1", 0)
}
