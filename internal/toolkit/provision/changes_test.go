package provision

import (
	"maps"
	"slices"
	"testing"

	"namesrv/remoting/protocol"
)

// completeBroker returns a template, and the metadata of a broker that matches it.
func completeBroker() (*Template, Metadata) {
	orders := Topic{Name: "orders", ReadQueues: 2, WriteQueues: 2, IsOrdered: true}
	read := func() (m Metadata) {
		m.isVersion5 = true
		m.Topics = map[string]Topic{"orders": orders, "%RETRY%billing": {Name: "%RETRY%billing", ReadQueues: 2}}
		m.Groups = map[string]Group{
			ToolsGroup: {"groupName": ToolsGroup, "retryMaxTimes": 16},
			"billing":  {"groupName": "billing", "retryMaxTimes": 3},
		}
		m.Bans = map[string]map[string]int{"billing": {"secret": protocol.PermRead}}
		m.Modes = map[string]map[string]RequestMode{"orders": {"billing": {Topic: "orders", Group: "billing", Mode: "POP"}}}
		m.Offsets = OffsetTable{{"orders", "billing"}: {0: 0, 1: 7}}
		return m
	}
	source := read()
	return &Template{
		source: source, Topics: map[string]Topic{"orders": orders},
		groups:  map[string]Group{"billing": source.Groups["billing"]},
		readers: map[Subscription]bool{{"orders", "billing"}: true},
	}, read()
}

func TestChanges(t *testing.T) {
	withoutFlag := func(m *Metadata) { m.Topics["orders"] = Topic{Name: "orders", ReadQueues: 2, WriteQueues: 2} }
	for _, tc := range []struct {
		name               string
		change             func(*Metadata)
		missing, conflicts []string
	}{
		{name: "complete", change: func(*Metadata) {}},
		{name: "a field of a later release", change: func(m *Metadata) { m.Groups["billing"]["later"] = true }},
		{name: "no retry topic yet", change: func(m *Metadata) { delete(m.Topics, "%RETRY%billing") }},
		{name: "4.x drops the order flag", change: func(m *Metadata) { withoutFlag(m); m.isVersion5 = false }},
		{name: "5.x does not", change: withoutFlag, conflicts: []string{"topic orders"}},
		{
			name: "empty", change: func(m *Metadata) { *m = Metadata{} },
			missing: []string{"group billing", "topic orders", "the read ban of secret@billing",
				"the consume mode of orders@billing", "offsets for orders"},
		},
		{
			name: "created by a heartbeat",
			change: func(m *Metadata) {
				m.Groups["billing"]["retryMaxTimes"] = 16
				m.Topics["%RETRY%billing"] = Topic{Name: "%RETRY%billing", ReadQueues: 1}
			},
			missing: []string{"group billing", "topic %RETRY%billing"},
		},
		{
			name: "configured by somebody", change: func(m *Metadata) { m.Groups["billing"]["retryMaxTimes"] = 5 },
			conflicts: []string{"group billing"},
		},
		{
			name: "one offset is lost", change: func(m *Metadata) { delete(m.Offsets[Subscription{"orders", "billing"}], 0) },
			missing: []string{"offsets for orders"},
		},
	} {
		template, have := completeBroker()
		tc.change(&have)
		if c := template.ChangesFor(have); !slices.Equal(c.Missing(), tc.missing) || !slices.Equal(c.Conflicts, tc.conflicts) {
			t.Errorf("%s: missing %q, conflicts %q", tc.name, c.Missing(), c.Conflicts)
		}
	}
}

func TestGroupsWithoutOffsetsMayBroadcast(t *testing.T) {
	template, _ := completeBroker()
	maps.Copy(template.groups, map[string]Group{"silent": {}, "known": {}})
	template.committing, template.broadcasting = map[string]bool{"billing": true}, map[string]bool{"known": true}
	for isRecorded, want := range map[bool][]string{true: {"known"}, false: {"known", "silent"}} {
		template.recordsBroadcasts = isRecorded
		if got := template.BroadcastingGroups(); !slices.Equal(got, want) {
			t.Errorf("recorded: %v: got %q, want %q", isRecorded, got, want)
		}
	}
}
