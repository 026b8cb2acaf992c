package findings

import (
	"fmt"
	"slices"

	"namesrv/internal/util/shell"
	"namesrv/remoting/protocol"
)

// lostTopics finds masters that have restarted without their topics, or have taken over before they had copied them.
func lostTopics(in *Input) (found []Finding) {
	for _, g := range in.Groups {
		switch {
		case in.hasLostTopics(&g):
			found = append(found, missingTopics(&g))
		case len(g.Shrunk) > 0:
			found = append(found, shrunkTopics(&g))
		}
	}
	return found
}

// missingTopics also covers the group's shrunk topics, because both remedies apply to them, too.
func missingTopics(g *Group) Finding {
	affects := fmt.Sprintf("Clients cannot use %s on this broker. %s", joinNames(g.Lost), causeOfLoss(g.Lost))
	if len(g.Shrunk) > 0 {
		affects += fmt.Sprintf(" It also has %s with fewer queues than before.", joinNames(g.Shrunk))
	}
	topics := slices.Concat(g.Lost, g.Shrunk)
	slices.Sort(topics)
	return Finding{
		Title:   fmt.Sprintf("Broker %s came back without %s", g.Name, withNoun(len(g.Lost), "topic", "topics")),
		Affects: affects,
		About:   append(about(kindBroker, g.Name), about(kindTopic, topics...)...),
		Fix: keyWarningLine(nameSample{g.LostKeyed, len(g.LostKeyed)}) + restoreSteps(g) + "\n" +
			byHand("only if the topics were deleted on purpose, clear this finding instead: %s",
				shell.Command("namesrv topic restore --forget", g.Name)),
		Blocks: true, topics: topics,
	}
}

func causeOfLoss(topics []string) string {
	isStored := func(topic string) bool { return !protocol.IsUnlistedTopic(topic) }
	if slices.ContainsFunc(topics, isStored) {
		return "Its master has lost its store, or took over before it had copied all topics."
	}
	return "Brokers do not register light message queues when they start, so a restart of the whole group " +
		"removes their routes, but not their messages."
}

// shrunkTopics reports the lost topics that a group has again, but with fewer queues.
func shrunkTopics(g *Group) Finding {
	return Finding{
		Title: fmt.Sprintf("Broker %s has %s with fewer queues than before",
			g.Name, withNoun(len(g.Shrunk), "topic", "topics")),
		Affects: fmt.Sprintf("Consumers cannot read any messages in the missing queues of %s. "+
			"This happens when a producer auto-creates a topic that the master has lost, or when a restore is interrupted.",
			joinNames(g.Shrunk)),
		About: append(about(kindBroker, g.Name), about(kindTopic, g.Shrunk...)...),
		Fix: keyWarningLine(nameSample{g.LostKeyed, len(g.LostKeyed)}) + restoreSteps(g) + "\n" +
			byHand("only if the queues were removed on purpose, clear this finding instead: %s",
				shell.Command("namesrv topic restore --forget", g.Name)),
		topics: g.Shrunk,
	}
}

// restoreSteps leaves the permission to the operator if brokerPermission may have masked it. A restore cannot be repeated.
func restoreSteps(g *Group) string {
	restore := shell.Command("namesrv topic restore", g.Name)
	if g.LostReadOnly < len(g.Lost)+len(g.Shrunk) {
		return restore
	}
	return byHand("these topics were registered as read-only, possibly because of brokerPermission") + "\n" +
		byHand("to restore them as writable: %s", shell.Command("namesrv topic restore --perm 6", g.Name)) + "\n" +
		byHand("to keep them read-only: %s", restore)
}

// hasLostTopics reports whether a broker group has lost a topic that producers still send to it, one that no other group
// has, or more than half of its topics. Otherwise, somebody has probably moved the topics to other brokers.
func (in *Input) hasLostTopics(g *Group) bool {
	return g.LostWritable || g.LostSole || len(g.Lost) > 0 && len(g.Lost) > in.countTopics(g.Name)
}
