package explain

import (
	"slices"
	"strings"

	"namesrv/admin/api"
	"namesrv/fsm/history"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/util/shell"
)

// isNote reports whether a finding is shown as a note, which adds the cause from the history.
func isNote(f api.Finding) bool { return f.Rule == findings.TopicNotWritable }

// noWriteQueues has no command of its own, because the route does not show the settings that the command must keep.
func (f Facts) noWriteQueues(broker string) Note {
	return Note{Title: shell.Word(broker) + " has no write queues for this topic", Broker: broker,
		Change: f.last(func(e api.Event) bool { return e.Broker == broker && e.Kind != history.Broker }),
		Advice: "The name server does not know the topic's message type and order flag. " +
			"Pass their current values when you run mqadmin updateTopic to add queues."}
}

// readOnlyTopic describes a topic that is read-only on a broker. No finding covers a system topic, so it is unknown
// whether the whole broker is affected.
func (f Facts) readOnlyTopic(topic, broker string) Note {
	n := f.readOnly(broker, " for this topic", history.Permission, history.Topic)
	if f.isSystem(topic) && !f.IsDrained(broker) {
		n.Advice = "Brokers manage this system topic. To see whether the whole broker is read-only, run:"
		n.Command = shell.Command("namesrv broker explain", broker)
	}
	return n
}

// withBrokerFix replaces the advice of a note with a command for this topic alone, unless the cause is a drain or a wipe.
func (f Facts) withBrokerFix(n Note) Note {
	at := slices.IndexFunc(f.Findings, func(f api.Finding) bool { return isNote(f) && f.About[0].Name == n.Broker })
	if at < 0 {
		return n
	}
	lines := strings.Split(f.Findings[at].Fix, "\n")
	n.Advice, n.Command = "", lines[len(lines)-1]
	for _, line := range lines[:len(lines)-1] {
		n.Advice += sentence(strings.TrimPrefix(line, "# "))
	}
	n.Advice += "To allow writes:"
	return n
}

// keyWarning names the FIFO and ordered topics that an operation reorders, or returns "".
func (f Facts) keyWarning(op api.Operation) string {
	if f.KeyMoves == nil {
		return ""
	}
	var topics []string
	for _, topic := range f.KeyMoves(op).Ordered {
		topics = append(topics, shell.Word(topic))
	}
	if len(topics) == 0 {
		return ""
	}
	return sentence(findings.KeyWarning(topics, len(topics)))
}

// sentence turns a clause into a sentence that another one can follow.
func sentence(clause string) string {
	if clause == "" {
		return ""
	}
	return strings.ToUpper(clause[:1]) + clause[1:] + ". "
}
