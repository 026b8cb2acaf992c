package findings

import (
	"fmt"
	"strings"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm/history"
	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/internal/util/shell"
)

// readOnlyBrokers finds read-only broker groups that have topics to which nobody can send. It skips groups without a
// master, because another rule reports them.
func readOnlyBrokers(in *Input) (found []Finding) {
	stopped := in.stoppedTopics()
	for _, g := range in.Groups {
		topics := stopped[g.Name]
		if len(topics) == 0 || !g.hasMaster() {
			continue
		}
		state := "read only"
		if g.Drained {
			state = "drained"
		}
		since, cause := writeStopOf(g.WriteStop)
		found = append(found, Finding{
			Title:   fmt.Sprintf("Broker %s is %s: producers cannot send to %s", g.Name, state, joinNames(topics)),
			Since:   since,
			Affects: fmt.Sprintf("Producers get errors: no other broker accepts messages for %s.%s", withNoun(len(topics), "topic", "topics"), cause),
			About:   append(about(kindBroker, g.Name), about(kindTopic, topics...)...),
			Fix:     in.reopenFix(&g, topics),
			Blocks:  true, topics: topics,
		})
	}
	return found
}

// reopenFix returns the steps that let producers send to a group's stopped topics again.
func (in *Input) reopenFix(g *Group, topics []string) string {
	warning := keyWarningLine(in.survey().groups[g.Name].keyed)
	switch {
	case g.Drained:
		return warning + byHand("when the maintenance of %s is over, run: %s", g.Name,
			shell.Command("namesrv broker undrain", g.Name))
	case in.isWiped(g):
		return warning + byHand("unless %s is read-only on purpose, make it writable: %s", g.Name,
			shell.Command("namesrv broker add-write", g.Name))
	}
	steps := []string{byHand("most topics of %s are not affected, so reopen each topic separately", g.Name)}
	if len(topics) > 1 {
		steps = append(steps, byHand("for the other topics' commands, run: namesrv topic explain TOPIC"))
	}
	t := in.lookUp(topics[0])
	if q := t.queueOn(g.Name); q != nil {
		steps = append(steps, in.openQueuesFix(g, t, *q))
	}
	return strings.Join(steps, "\n")
}

// isWiped reports whether a group's write permission was wiped. Only then is "broker add-write" good advice, because it
// also opens the topics that are read-only on purpose. A wipe spares topics that are created or changed later, and the
// history may no longer have it, so the share of wiped topics decides.
func (in *Input) isWiped(g *Group) bool {
	topics := in.survey().groups[g.Name]
	return 2*topics.wiped > topics.count
}

// stoppedTopics returns the topics to which nobody can send, because somebody has told the name server to stop new
// messages to their brokers. The result maps the name of each broker group to its topics.
func (in *Input) stoppedTopics() map[string][]string {
	if in.stopped != nil {
		return in.stopped
	}
	topics := make(map[string][]string)
	in.stopped = topics
	for name, t := range in.failingTopics(func(t fleet.Summary) bool { return t.Send.IsStopped }) {
		for _, p := range t.Parts {
			if p.Send.Reason == fleet.Drained || p.Send.Reason == fleet.Wiped {
				topics[p.Broker] = append(topics[p.Broker], name)
			}
		}
	}
	return topics
}

// writeStopOf returns when a group's writes were stopped, and the cause as a sentence. Both are zero if unknown.
func writeStopOf(e *history.Event) (since time.Time, cause string) {
	if e == nil {
		return time.Time{}, ""
	}
	return time.UnixMilli(e.Millis), fmt.Sprintf(" Cause: %s.", api.Event{Event: *e}.Reason())
}
