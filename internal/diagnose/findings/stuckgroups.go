package findings

import (
	"fmt"
	"strconv"
)

// StuckGroup is a controller group that cannot get a master: none of its in-sync brokers runs, and others wait to start.
type StuckGroup struct {
	Name    string
	Awaited []int64  // IDs of the in-sync brokers
	Waiting []string // addresses of the running brokers
}

// stuckGroups finds brokers that never finish starting, typically because their store was deleted. They then get a new ID,
// and the controller waits for the old one. Only an operator can know that it will not return.
func stuckGroups(s *Input) (found []Finding) {
	for _, g := range s.Stuck {
		ids, clean := formatIDs(g.Awaited), cleanCommand(g.Name, g.Awaited)
		found = append(found, Finding{
			Title: fmt.Sprintf("Broker %s cannot start, because no in-sync replica is running", g.Name),
			Affects: fmt.Sprintf("Clients cannot use it. The broker at %s cannot become master, "+
				"because only broker ID %s has all acknowledged messages. "+
				"A broker whose store was deleted gets a new ID.", joinNames(g.Waiting), joinNames(ids)),
			About: about(kindBroker, g.Name),
			Fix: byHand("if the store of broker ID %s still exists, start a broker with it", joinNames(ids)) + "\n" +
				byHand("only if that store is permanently lost, "+
					"let an out-of-sync broker become master (unreplicated messages are lost): %s", clean),
			Blocks: true,
		})
	}
	return found
}

func cleanCommand(group string, ids []int64) string {
	return Command("namesrv controller clean", append([]string{group}, formatIDs(ids)...)...)
}

func formatIDs(ids []int64) (texts []string) {
	for _, id := range ids {
		texts = append(texts, strconv.FormatInt(id, 10))
	}
	return texts
}
