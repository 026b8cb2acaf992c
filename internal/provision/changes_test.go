package scaling

import (
	"maps"
	"slices"
	"testing"
)

// completeBroker returns a template, and the metadata of a broker that matches it.
func completeBroker() (*template, metadata) {
	orders := topic{Name: "orders", ReadQueues: 2, WriteQueues: 2, IsOrdered: true}
	read := func() (m metadata) {
		m.isVersion5 = true
		m.Topics = map[string]topic{"orders": orders, "%RETRY%billing": {Name: "%RETRY%billing", ReadQueues: 2}}
		m.Groups = map[string]group{
			toolsGroup: {"groupName": toolsGroup, "retryMaxTimes": 16},
			"billing":  {"groupName": "billing", "retryMaxTimes": 3},
		}
		m.Bans = map[string]map[string]int{"billing": {"secret": permRead}}
		m.Modes = map[string]map[string]requestMode{"orders": {"billing": {Topic: "orders", Group: "billing", Mode: "POP"}}}
		m.offsets = offsetTable{{"orders", "billing"}: {0: 0, 1: 7}}
		return m
	}
	source := read()
	return &template{
		source: source, topics: map[string]topic{"orders": orders},
		groups:  map[string]group{"billing": source.Groups["billing"]},
		readers: map[subscription]bool{{"orders", "billing"}: true},
	}, read()
}

func TestChanges(t *testing.T) {
	withoutFlag := func(m *metadata) { m.Topics["orders"] = topic{Name: "orders", ReadQueues: 2, WriteQueues: 2} }
	for _, tc := range []struct {
		name               string
		change             func(*metadata)
		missing, conflicts []string
	}{
		{name: "complete", change: func(*metadata) {}},
		{name: "a field of a later release", change: func(m *metadata) { m.Groups["billing"]["later"] = true }},
		{name: "no retry topic yet", change: func(m *metadata) { delete(m.Topics, "%RETRY%billing") }},
		{name: "4.x drops the order flag", change: func(m *metadata) { withoutFlag(m); m.isVersion5 = false }},
		{name: "5.x does not", change: withoutFlag, conflicts: []string{"topic orders"}},
		{
			name: "empty", change: func(m *metadata) { *m = metadata{} },
			missing: []string{"group billing", "topic orders", "the read ban of secret@billing",
				"the consume mode of orders@billing", "offsets for orders"},
		},
		{
			name: "created by a heartbeat",
			change: func(m *metadata) {
				m.Groups["billing"]["retryMaxTimes"] = 16
				m.Topics["%RETRY%billing"] = topic{Name: "%RETRY%billing", ReadQueues: 1}
			},
			missing: []string{"group billing", "topic %RETRY%billing"},
		},
		{
			name: "configured by somebody", change: func(m *metadata) { m.Groups["billing"]["retryMaxTimes"] = 5 },
			conflicts: []string{"group billing"},
		},
		{
			name: "one offset is lost", change: func(m *metadata) { delete(m.offsets[subscription{"orders", "billing"}], 0) },
			missing: []string{"offsets for orders"},
		},
	} {
		template, have := completeBroker()
		tc.change(&have)
		if c := template.changesFor(have); !slices.Equal(c.missing(), tc.missing) || !slices.Equal(c.conflicts, tc.conflicts) {
			t.Errorf("%s: missing %q, conflicts %q", tc.name, c.missing(), c.conflicts)
		}
	}
}

func TestGroupsWithoutOffsetsMayBroadcast(t *testing.T) {
	template, _ := completeBroker()
	maps.Copy(template.groups, map[string]group{"silent": {}, "known": {}})
	template.committing, template.broadcasting = map[string]bool{"billing": true}, map[string]bool{"known": true}
	for isRecorded, want := range map[bool][]string{true: {"known"}, false: {"known", "silent"}} {
		template.recordsBroadcasts = isRecorded
		if got := template.broadcastingGroups(); !slices.Equal(got, want) {
			t.Errorf("recorded: %v: got %q, want %q", isRecorded, got, want)
		}
	}
}
