package findings

import (
	"fmt"
	"slices"
	"strings"
)

// groupsWithoutMaster finds broker groups that consist of slaves only.
func groupsWithoutMaster(s *Input) (found []Finding) {
	for _, g := range s.Groups {
		if !g.awaitsMaster() || g.isInMaintenance() {
			continue
		}
		affects := fmt.Sprintf("Producers cannot send to its %s.", withNoun(s.countTopics(g.Name), "topic", "topics"))
		if len(g.Dead) > 0 {
			affects += " Dead members: " + joinNames(g.deadAddresses()) + "."
		}
		// Registrations do not show whether a group uses DLedger, so the advice must be right either way.
		fix := byHand("start the brokers of %s that are down, without changing their configuration", g.Name) + "\n" +
			byHand("a DLedger group elects a master once a majority of its members is running; "+
				"other groups need their configured master")
		switch {
		case g.Elected && s.IsIsolated:
			fix = byHand("fix this peer's isolation first: electing a master requires a Raft leader, and other peers may already list a master for %s", g.Name)
		case slices.ContainsFunc(s.Waits, func(w ElectionWait) bool { return w.Group == g.Name }):
			fix = byHand("the election is waiting; for the reason, run: %s", Command("namesrv controller show", g.Name))
		case g.Elected:
			fix = byHand("start an in-sync broker of %s; to find one, run: namesrv controller list", g.Name)
			if len(g.InSync) > 0 { // a broker that has lost its store returns as a slave with a new ID
				fix = byHand("start an in-sync broker of %s (ID %s); for the addresses, run: %s",
					g.Name, strings.Join(formatIDs(g.InSync), " or "), Command("namesrv controller show", g.Name))
				fix += "\n" + byHand("only if the stores of all in-sync brokers are permanently lost, "+
					"let an out-of-sync broker become master (unreplicated "+
					"messages are lost): %s", cleanCommand(g.Name, g.InSync))
			}
		}
		found = append(found, Finding{
			Title:   fmt.Sprintf("Broker %s has no master", g.Name),
			Affects: affects,
			About:   about(kindBroker, g.Name),
			Fix:     fix,
			Blocks:  true,
		})
	}
	return found
}
