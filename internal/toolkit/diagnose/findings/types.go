package findings

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"namesrv/internal/util/shell"
	"namesrv/remoting/protocol"
)

// differentTypes finds topics whose message type differs between brokers.
func differentTypes(in *Input) (found []Finding) {
	for _, t := range in.survey().conflicts {
		groups := make(map[protocol.MessageType][]string)
		for _, q := range t.Queues {
			if q.Traits.Type.IsSet() {
				groups[q.Traits.Type] = append(groups[q.Traits.Type], q.Group)
			}
		}
		var parts []string
		var likely protocol.MessageType // never NORMAL, which is what a forgotten attribute results in
		objects := about(kindTopic, t.Name)
		for _, typ := range slices.Sorted(maps.Keys(groups)) {
			parts = append(parts, fmt.Sprintf("%s on %s", typ, joinNames(groups[typ])))
			objects = append(objects, about(kindBroker, groups[typ]...)...)
			if typ != protocol.TypeNormal && len(groups[typ]) > len(groups[likely]) {
				likely = typ
			}
		}
		found = append(found, Finding{
			Title: fmt.Sprintf("Topic %s has different message types: %s", t.Name, strings.Join(parts, "; ")),
			Affects: "Sends through a proxy fail intermittently: the proxy reads the type from a random broker " +
				"and caches it for 20 s.",
			About: objects,
			Fix:   in.setTypeFix(t, likely),
		})
	}
	return found
}

// hasTypeConflict ignores unknown types, and brokers that have no types.
func hasTypeConflict(queues []Queue) bool {
	var seen protocol.MessageType
	for _, q := range queues {
		if t := q.Traits.Type; t.IsSet() {
			if seen.IsSet() && t != seen {
				return true
			}
			seen = t
		}
	}
	return false
}

// setTypeFix returns comments only, because only the operator knows what the producers send.
func (in *Input) setTypeFix(t Topic, want protocol.MessageType) string {
	steps := []string{byHand("on every master, set the message type of %s to the one its producers send", shell.Word(t.Name))}
	for _, q := range t.Queues {
		g := in.group(q.Group)
		isWrong := q.Traits.Type.IsSet() && q.Traits.Type != want
		if !isWrong || g.master() == nil || q.Perm == 0 {
			continue
		}
		if len(steps) > maxCommands {
			steps = append(steps, byHand("more commands will be shown after you run the ones above"))
			break
		}
		q.Traits.Type = want
		steps = append(steps, in.topicUpdate(g, t.Name, q).manualStep("if the producers send "+want.String()))
	}
	return strings.Join(steps, "\n")
}
