package findings

import "fmt"

// lostTopics finds brokers that have restarted without their topics, for example with an empty disk.
func lostTopics(s *Snapshot) (found []Finding) {
	for _, g := range s.Groups {
		if !s.hasLostTopics(&g) {
			continue
		}
		found = append(found, Finding{
			Title:   fmt.Sprintf("Broker %s came back without %s", g.Name, withNoun(len(g.Lost), "topic", "topics")),
			Affects: fmt.Sprintf("Clients cannot use %s on this broker.", joinNames(g.Lost)),
			About:   append(about(kindBroker, g.Name), about(kindTopic, g.Lost...)...),
			Fix: keyWarningLine(sample{g.LostKeyed, len(g.LostKeyed)}) + Command("namesrv topic restore", g.Name) + "\n" +
				byHand("only if the topics were deleted on purpose, clear this finding instead: %s", Command("namesrv topic restore --forget", g.Name)),
			Blocks: true, topics: g.Lost,
		})
	}
	return found
}

// hasLostTopics reports whether a broker group has lost a topic that no other group has, or more than half of its topics. Otherwise,
// somebody has probably moved the topics to other brokers.
func (s *Snapshot) hasLostTopics(g *Group) bool {
	return g.LostSole || len(g.Lost) > 0 && len(g.Lost) > s.countTopics(g.Name)
}
