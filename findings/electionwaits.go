package findings

import "fmt"

// ElectionWait is a controller group that has a running broker, but gets no master until another one is back.
type ElectionWait struct {
	Group   string
	Reason  string   // begins with "waiting for"
	Awaited []string // addresses
	Command string   // ends the wait; already quoted for the shell
}

// electionWaits finds groups whose election would lose messages now. Only an operator can know that a broker will not return.
func electionWaits(s *Snapshot) (found []Finding) {
	for _, w := range s.Waits {
		found = append(found, Finding{
			Title:   fmt.Sprintf("Broker %s has no master, because its election is waiting for %s", w.Group, joinNames(w.Awaited)),
			Affects: fmt.Sprintf("Producers cannot send to it. The controller is %s.", w.Reason),
			About:   about(kindBroker, w.Group),
			Fix: byHand("start %s in controller mode, with its store unchanged", joinNames(w.Awaited)) + "\n" +
				byHand("only if that is impossible, end the wait (messages can be lost): %s", w.Command),
			Blocks: true,
		})
	}
	return found
}
