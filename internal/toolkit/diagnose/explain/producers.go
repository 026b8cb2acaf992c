package explain

import (
	"fmt"

	"namesrv/admin/api"
	"namesrv/fsm/history"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/internal/util/shell"
)

// sendNotes says why groups get no messages for a topic, or fail to store them, unless a finding says so.
func (f Facts) sendNotes(r Route, t fleet.Topic) (notes []Note) {
	if t.HasMalformedOrder() {
		return f.orderNotes(r.Topic, "", "The order configuration is not of the form BROKER:QUEUES;BROKER:QUEUES")
	}
	if t.IsStaticWithOrder() {
		return f.orderNotes(r.Topic, "", "A static topic must not have an order configuration")
	}
	for _, p := range t.Parts {
		// A plain topic that works does not miss a group that has left its route.
		h := r.Host(p.Broker)
		isIrrelevant := !h.IsListed && !p.Send.Fails() && t.Send.Extent == fleet.All
		if !isIrrelevant && !f.isBlocked(p.Broker) {
			notes = append(notes, f.notesOn(r.Topic, t.Kind, h, p)...)
		}
	}
	return notes
}

func (f Facts) notesOn(topic string, kind fleet.Kind, h fleet.Host, p fleet.Part) []Note {
	reason, broker := p.Send.Reason, shell.Word(p.Broker)
	switch {
	case h.Fault != fleet.NoReason:
		reason = h.Fault // its former settings do not matter
	case reason == fleet.Drained && !h.HasMaster:
		reason = fleet.NoMaster // an undrain must wait for the master
	}
	var n Note
	switch reason {
	case fleet.Absent:
		n = f.gone(p.Broker)
	case fleet.Lost:
		n = Note{Title: broker + " no longer has this topic", Broker: p.Broker, Change: f.lastChangeOf(topic),
			Advice:  "Unless it was removed on purpose, see what a restore would create:",
			Command: shell.Command("namesrv topic restore --dry-run", p.Broker)}
	case fleet.NoMaster:
		n = Note{Title: broker + " has no master", Broker: p.Broker, Change: f.gone(p.Broker).Change,
			Advice: "For the fix, run:", Command: shell.Command("namesrv broker explain", p.Broker)}
	case fleet.NoQueues:
		if kind == fleet.Static && h.Write > 0 { // its logical queues have moved to other groups
			return nil
		}
		n = f.noWriteQueues(p.Broker)
	case fleet.Forbidden, fleet.Drained, fleet.Wiped:
		n = f.readOnlyTopic(topic, p.Broker)
	case fleet.Restricted:
		n = Note{Title: broker + " accepts no messages for this topic because of its brokerPermission", Broker: p.Broker,
			Change: f.readOnlyTopic(topic, p.Broker).Change, Advice: "To allow writes, set it to 6 (read and write)."}
	case fleet.NotInRoute:
		return f.orderNotes(topic, p.Broker,
			fmt.Sprintf("The order configuration lists %s, which is not in the route", broker))
	case fleet.EmptyOrder:
		return f.orderNotes(topic, p.Broker, "The order configuration lists no queues on "+broker)
	case fleet.NoSuchQueue:
		return f.orderNotes(topic, p.Broker,
			fmt.Sprintf("The order configuration lists %d queues on %s, which has only %d", p.Send.Used, broker, p.Send.Working))
	default:
		return nil
	}
	return []Note{f.withBrokerFix(n)}
}

// orderNotes describes a mistake in an order configuration, unless a finding has the command that corrects it.
func (f Facts) orderNotes(topic, broker, title string) []Note {
	if f.has(findings.OrderConfig) || f.has(findings.OrderMalformed) || f.has(findings.OrderMismatch) {
		return nil
	}
	return []Note{{Title: title, Broker: broker,
		Change:  f.last(func(e api.Event) bool { return e.Kind == history.KV }),
		Advice:  "Correcting it moves keys to other queues. To see it, run:",
		Command: shell.Command("namesrv kv get", findings.OrderNamespace, topic)}}
}
