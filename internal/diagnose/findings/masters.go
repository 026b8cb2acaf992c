package findings

import (
	"fmt"
	"strings"
)

// groupsWithoutMaster finds broker groups that consist of slaves only.
func groupsWithoutMaster(s *Input) (found []Finding) {
	for _, g := range s.Groups {
		if g.hasMaster() {
			continue
		}
		fix := byHand("start the master of %s, with brokerId=0", g.Name)
		switch {
		case g.Elected && s.IsIsolated:
			fix = byHand("fix this peer's isolation first: electing a master requires a Raft leader, and other peers may already list a master for %s", g.Name)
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
			Affects: fmt.Sprintf("Producers cannot send to its %s.", withNoun(s.countTopics(g.Name), "topic", "topics")),
			About:   about(kindBroker, g.Name),
			Fix:     fix,
			Blocks:  true,
		})
	}
	return found
}
