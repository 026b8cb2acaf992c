package web

import (
	"regexp"
	"slices"
	"strings"

	"namesrv/admin/api"
	"namesrv/internal/access"
	"namesrv/internal/settings"
)

type settingsData struct {
	Access      healthLabel
	Rules       *table[access.Rule] // the policy is not shown as a text, because its comments can contain anything
	Views       []api.View
	Addresses   *table[viewedRow]
	Settings    *table[settingRow]
	NoEffect    *table[settingRow]
	Unavailable string // why the views and settings are missing, or ""
}

// viewedRow is a broker as the clients of a view see it.
type viewedRow struct {
	api.ViewedBroker
	View   string
	Health healthLabel
}

type settingRow struct {
	api.Setting
	Health         healthLabel
	Scope, Meaning string
	Default        string // "" unless the value is known to differ from it
	IsHidden       bool   // whether the value is left out
}

var accessLabels = map[api.AccessState]healthLabel{
	api.AccessOpen:        {"warn", "open to everyone"},
	api.AccessLocal:       {"good", "no policy, and only this machine can connect"},
	api.AccessChangesFrom: {"good", "no policy; writes are accepted only from allowed networks"},
	api.AccessReport:      {"warn", "the policy is in report mode"},
	api.AccessEnforce:     {"good", "the policy is enforced"},
	api.AccessIgnored:     {"bad", "this peer ignores the policy"},
}

var ruleTable = tableSpec[access.Rule]{prefix: "rule-", columns: []column[access.Rule]{
	textColumn("Role", func(r access.Rule) string { return string(r.Role) }), {title: "From"},
	textColumn("Listener", func(r access.Rule) string { return r.Listener }),
	textColumn("Key name", func(r access.Rule) string { return r.Key }),
	textColumn("Certificate", func(r access.Rule) string { return r.Certificate }), {title: "Broker names"},
}}

var viewedTable = tableSpec[viewedRow]{prefix: "view-", sort: "view", size: 20,
	state: func(r viewedRow) healthLabel { return r.Health },
	columns: []column[viewedRow]{
		textColumn("Broker", func(r viewedRow) string { return r.Name }),
		textColumn("View", func(r viewedRow) string { return r.View }),
		stateColumn(func(r viewedRow) healthLabel { return r.Health }),
		textColumn("Registered as", func(r viewedRow) string { return r.Registered }),
		textColumn("Clients get", func(r viewedRow) string { return r.Address }),
	}}

var settingTable = tableSpec[settingRow]{sort: "state", size: 200,
	matches: func(r settingRow, text string) bool { return containsText(r.Name+" "+r.Meaning, text) },
	state:   func(r settingRow) healthLabel { return r.Health },
	columns: []column[settingRow]{
		textColumn("Name", func(r settingRow) string { return r.Name }), {title: "Value"},
		stateColumn(func(r settingRow) healthLabel { return r.Health }),
		textColumn("Scope", func(r settingRow) string { return r.Scope }),
	}}

var noEffectTable = tableSpec[settingRow]{prefix: "unused-", sort: "name", size: 200, columns: settingTable.columns[:2]}

func (v *pageRequest) settings() (*pageContent, error) {
	d := settingsData{Access: accessLabels[v.Status.Access]}
	if policy, err := access.Parse(v.State.AccessPolicy()); err == nil && v.State.AccessPolicy() != "" {
		d.Rules = ruleTable.of(v, slices.Values(policy.Allow))
	}
	all, err := v.source.Settings(v.ctx)
	if err == nil {
		d.Views, err = v.source.Views(v.ctx)
	}
	if err != nil {
		d.Unavailable = err.Error()
	}
	var used, unused []settingRow
	for _, s := range all {
		switch key, known := settings.Lookup(s.Name); {
		case !known || key.Secret:
		case key.Foreign: // such as socksProxyConfig, which contains a password
			unused = append(unused, settingRow{Name: s.Name, IsHidden: true})
		case s.NoEffect:
			unused = append(unused, settingRow{Setting: s})
		default:
			used = append(used, settingRowOf(s, key))
		}
	}
	d.Settings, d.NoEffect = settingTable.of(v, slices.Values(used)), noEffectTable.of(v, slices.Values(unused))
	d.Addresses = viewedTable.of(v, slices.Values(viewedRows(d.Views)))
	return &pageContent{Title: "Settings", Section: "/settings", Data: d}, nil
}

// linkToManual matches the end of a setting's meaning that refers to a page in docs.
var linkToManual = regexp.MustCompile(`[,;:]? see \[.*|\]\([^)]*\)|\[`)

func settingRowOf(s api.Setting, key settings.Key) settingRow {
	row := settingRow{Setting: s, Scope: "peer", Health: healthLabel{Word: "in use"},
		Meaning: strings.ReplaceAll(linkToManual.ReplaceAllString(key.Meaning(), ""), "`", "")}
	if s.Shared {
		row.Scope = "cluster"
	}
	switch {
	case s.Next != s.Value:
		row.Health = healthLabel{"warn", "needs a restart"}
	case key.Default != "" && s.Value != key.Default: // the defaults of flags are not known here
		row.Health, row.Default = healthLabel{"good", "changed"}, key.Default
	}
	return row
}

func viewedRows(views []api.View) (rows []viewedRow) {
	for _, view := range views {
		for _, b := range view.Brokers {
			row := viewedRow{ViewedBroker: b, View: view.Name, Health: healthLabel{"good", "has an address"}}
			if b.Source == "registered" {
				row.Health = healthLabel{"warn", "has no address"}
			}
			rows = append(rows, row)
		}
	}
	return rows
}
