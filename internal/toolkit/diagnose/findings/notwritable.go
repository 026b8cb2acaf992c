package findings

import (
	"cmp"
	"fmt"
	"strings"

	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/internal/util/shell"
	"namesrv/remoting/protocol"
)

// TopicNotWritable is the rule for a broker that keeps producers from a topic, without a drain or a wipe. That is often
// intended, so only OfTopic reports it. About[0] is the broker, and only the last line of Fix can be a command.
const TopicNotWritable = "topic-not-writable"

func (in *Input) unwritableQueues(t Topic) (found []Finding) {
	if t.IsInternal && !t.isOfConsumerGroup() { // brokers manage their system topics
		return nil
	}
	judged := in.judge(t.Name)
	for _, q := range t.Queues {
		g := in.group(q.Group)
		if q.ClosedBy == fleet.NoReason || g.master() == nil || judged.On(q.Group).Send.Working > 0 {
			continue
		}
		if isReportedAsLost := g.hasLost(t.Name) && in.hasLostTopics(g); isReportedAsLost {
			continue
		}
		f := Finding{Rule: TopicNotWritable, Since: in.Now, Affects: "Producers send no messages to this broker.",
			About: append(about(kindBroker, g.Name), about(kindTopic, t.Name)...)}
		switch {
		case q.ClosedBy == fleet.NoQueues:
			f.Title, f.Fix = fmt.Sprintf("%s has no write queues for %s", g.Name, t.Name), in.addQueuesFix(g, t, q)
		case g.Drained, q.ClosedBy == fleet.Wiped && in.isWiped(g):
			continue
		case q.isDeclaredReadOnly():
			f.Title = fmt.Sprintf("%s registers %s as read-only", g.Name, t.Name)
			f.Fix = byHand("the broker itself registers the topic read-only") + "\n" +
				byHand("if its brokerPermission is not 6 (read and write), "+
					"correct that setting instead of updating the topic") + "\n" +
				in.openQueuesFix(g, t, q)
		default:
			f.Title, f.Fix = fmt.Sprintf("%s is read-only on %s", t.Name, g.Name), in.openQueuesFix(g, t, q)
		}
		found = append(found, f)
	}
	return found
}

func (t Topic) isOfConsumerGroup() bool {
	return strings.HasPrefix(t.Name, "%RETRY%") || strings.HasPrefix(t.Name, "%DLQ%")
}

// addQueuesFix keeps the number of read queues, because they may still have messages.
func (in *Input) addQueuesFix(g *Group, t Topic, q Queue) string {
	if t.IsStatic {
		return byHand("%s is a static topic: assign its queues with mqadmin remappingStaticTopic", shell.Word(t.Name))
	}
	usual := int32(8)
	if t.isOfConsumerGroup() {
		usual = 1
	}
	q.Read = cmp.Or(max(q.Read, 0), usual)
	q.Write = q.Read
	return byHand("if a namesrv topic undelete, topic restore or broker add has not finished, repeat that command "+
		"instead, so that consumers skip no messages") + "\n" + in.openQueuesFix(g, t, q)
}

// openQueuesFix returns the steps that make the queues q writable on the broker.
func (in *Input) openQueuesFix(g *Group, t Topic, q Queue) string {
	q.Perm |= protocol.PermRead | protocol.PermWrite
	update := in.topicUpdate(g, t.Name, q)
	if q.isKeyed() && len(t.Queues) > 1 && !t.IsStatic {
		return keyWarningLine(nameSample{[]string{t.Name}, 1}) + update.manualStep("then run")
	}
	return update.step()
}
