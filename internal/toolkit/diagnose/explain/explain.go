package explain

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm/history"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/shell"
)

// maxShown is the largest number of findings, and of notes, in an explanation. A topic on many brokers can have more.
const maxShown = 8

// Explanation is an [api.Explanation] that can be printed.
type Explanation api.Explanation

// Note is a part of an Explanation.
type Note = api.Note

// Facts is what a peer knows about a topic or broker group, apart from its route.
type Facts struct {
	Findings []api.Finding // those that concern it
	Events   []api.Event   // its last changes, oldest first

	// FormerBrokers is fsm.State.FormerBrokers for a topic.
	FormerBrokers []string

	// IsDrained and IsGone report whether a broker group is drained, and whether it is not registered.
	IsDrained, IsGone func(broker string) bool
	// IsSystem, if not nil, is fsm.SystemTopics.Has.
	IsSystem func(topic string) bool
	// Fleet, if not nil, returns the list of the name servers, and the cluster of each broker.
	Fleet func() (nameServers string, clusters []string)
	// KeyMoves, if not nil, returns the topics that an operation would reorder.
	KeyMoves func(api.Operation) api.KeyMoves
	// Topics, if not nil, iterates over the names of all topics with a route.
	Topics iter.Seq[string]
	// IsQueriedByProxy, if not nil, reports whether a client has queried both this topic and [ProxyTopic], and left.
	IsQueriedByProxy func() bool
	// HasStoredRoute says that an isolated peer serves a topic's last committed route, because it knows no other.
	HasStoredRoute bool
}

func (f Facts) explanation(response string, notes ...Note) Explanation {
	f.Findings = slices.DeleteFunc(slices.Clone(f.Findings), isNote)
	e := Explanation{Conclusion: response, Findings: f.Findings[:min(len(f.Findings), maxShown)], Notes: notes[:min(len(notes), maxShown)]}
	e.More = len(f.Findings) + len(notes) - len(e.Findings) - len(e.Notes)
	return e
}

// isBlocked reports whether a finding says why clients cannot use a broker group.
func (f Facts) isBlocked(broker string) bool {
	return slices.ContainsFunc(f.Findings, func(f api.Finding) bool {
		return f.Blocks && f.About[0] == api.Object{Kind: "broker", Name: broker}
	})
}

// hasInvalidAddress reports whether clients cannot connect to the address of a group's master.
func (f Facts) hasInvalidAddress(broker string) bool {
	return slices.ContainsFunc(f.Findings, func(f api.Finding) bool {
		return f.Rule == findings.InvalidAddress && f.Blocks && f.About[0].Name == broker
	})
}

// deniesAllClients reports whether the access policy keeps clients from getting any route.
func (f Facts) deniesAllClients() bool {
	return slices.ContainsFunc(f.Findings, func(f api.Finding) bool { return f.Rule == findings.NoReaders && f.Broken })
}

// has reports whether one of the findings comes from a rule.
func (f Facts) has(rule string) bool {
	return slices.ContainsFunc(f.Findings, func(f api.Finding) bool { return f.Rule == rule && f.Omitted == 0 })
}

// blocksAny reports whether a finding about any object of a kind, such as "broker", blocks clients.
func (f Facts) blocksAny(kind string) bool {
	return slices.ContainsFunc(f.Findings, func(f api.Finding) bool {
		return f.Blocks && f.About[0].Kind == kind && f.Rule != findings.RegistrationRefused // its topics are unknown
	})
}

// last returns the last event for which isWanted returns true, or nil if there is none.
func (f Facts) last(isWanted func(api.Event) bool) *api.Event {
	for i, e := range slices.Backward(f.Events) {
		if isWanted(e) {
			return &f.Events[i]
		}
	}
	return nil
}

// gone describes a broker group that is not registered.
func (f Facts) gone(broker string) Note {
	return Note{Title: shell.Word(broker) + " is gone", Broker: broker, Advice: "Start it again. If it is running, check that it can reach the name servers.",
		Change: f.last(func(e api.Event) bool { return e.Broker == broker && e.Kind == history.Broker })}
}

// readOnly describes a broker group that accepts no messages. A drain can be older than the events.
func (f Facts) readOnly(broker, what string, causes ...string) Note {
	action := api.ActionAddWrite
	if f.IsDrained(broker) {
		action, causes = api.ActionUndrain, []string{history.Drain}
	}
	return Note{Title: shell.Word(broker) + " accepts no messages" + what, Broker: broker,
		Advice:  f.keyWarning(api.Operation{Action: action, Name: broker}) + "To make it writable again, run:",
		Command: shell.Command("namesrv broker "+string(action), broker),
		Change:  f.last(func(e api.Event) bool { return e.Broker == broker && slices.Contains(causes, e.Kind) })}
}

// String returns the explanation as lines for a terminal.
func (e Explanation) String() string {
	var parts []string
	if e.Conclusion != "" {
		parts = append(parts, e.Conclusion)
	}
	for _, n := range e.Notes {
		parts = append(parts, noteText(n))
	}
	for _, f := range e.Findings {
		parts = append(parts, Finding(f))
	}
	if e.More > 0 {
		parts = append(parts, fmt.Sprintf("Further problems not shown: %d.", e.More))
	}
	return strings.Join(parts, "\n\n")
}

func noteText(n Note) string {
	since := ". The event history does not show when this began."
	if c := n.Change; c != nil {
		since = fmt.Sprintf(" since %s.\nChange: %s\nReason: %s", c.Time.Local().Format(time.DateTime), sanitize.Text(c.Title), sanitize.Text(c.Reason()))
	}
	return n.Title + since + "\n" + strings.TrimSpace(n.Advice+" "+n.Command)
}

// Finding returns a finding as lines for a terminal, without a line break at the end.
func Finding(f api.Finding) string {
	var text strings.Builder
	fmt.Fprintf(&text, "%s\n  since:    %s\n  affects:  %s\n  fix:",
		sanitize.Text(f.Title), f.Since.Local().Format(time.DateTime), sanitize.Text(f.Affects))
	for line := range strings.SplitSeq(f.Fix, "\n") {
		text.WriteString("\n    " + sanitize.Text(line))
	}
	return text.String()
}

// Problem is like Finding, and also names the effects.
func Problem(p findings.RootCause) string {
	var text strings.Builder
	text.WriteString(Finding(p.Finding))
	for _, f := range p.Effects {
		text.WriteString("\n  related:  " + sanitize.Text(f.Title))
		if f.ListsChangedBrokers() {
			text.WriteString(". " + sanitize.Text(f.Affects))
		}
	}
	return text.String()
}
