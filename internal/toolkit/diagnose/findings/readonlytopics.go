package findings

import (
	"fmt"

	"namesrv/internal/util/shell"
	"namesrv/remoting/protocol"
)

func (q Queue) isDeclaredReadOnly() bool {
	return q.Perm != 0 && q.Perm&protocol.PermWrite == 0 && q.Write > 0
}

// readOnlyTopics finds masters that register all their topics read-only. A drain shows that this is intended.
func readOnlyTopics(in *Input) (found []Finding) {
	for _, g := range in.Groups {
		topics := in.survey().groups[g.Name]
		areAllReadOnly := topics.readOnly.count > 0 && topics.readOnly.count+topics.stillUsed >= topics.count
		if topics.count == 0 || !areAllReadOnly || g.Drained || g.master() == nil {
			continue
		}
		found = append(found, Finding{
			Title: fmt.Sprintf("Broker %s registers all its topics read-only", g.Name),
			Affects: fmt.Sprintf("Producers cannot send to %s on this broker.",
				joinFirst(topics.readOnly.first, topics.readOnly.count)),
			About: about(kindBroker, g.Name),
			Fix:   keyWarningLine(topics.keyed) + in.allowWritesFix(&g, topics.readOnly.first[0]),
		})
	}
	return found
}

// allowWritesFix covers both causes, because a registration does not show whether brokerPermission has masked a topic.
func (in *Input) allowWritesFix(g *Group, example string) string {
	fix := byHand("if its brokerPermission is not 6 (read and write), correct its configuration and restart it, "+
		"or run: %s", BrokerPermissionCommand(g.master().Address)) + "\n" + byHand("caution: %s", updateTraps) + "\n"
	if q := in.lookUp(example).queueOn(g.Name); q != nil {
		update := in.topicUpdate(g, example, *q)
		update.Queue.Perm |= protocol.PermRead | protocol.PermWrite
		fix += update.manualStep("if it is already 6, update each topic on the broker, for example") + "\n"
	}
	return fix + byHand("if the broker is read-only on purpose, "+
		"drain it to clear this finding: %s", shell.Command("namesrv broker drain", g.Name))
}

// BrokerPermissionCommand returns the command that lifts the brokerPermission of the broker at an address.
func BrokerPermissionCommand(address string) string {
	return fmt.Sprintf("mqadmin updateBrokerConfig %s -k brokerPermission -v 6", shell.Option("-b", address))
}
