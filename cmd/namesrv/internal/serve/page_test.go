package serve

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"namesrv/internal/settings"
)

var update = flag.Bool("update", false, "write the tables of docs/reference/settings.md instead of checking them")

const (
	settingsPage = "../../../../docs/reference/settings.md"
	tablesBegin  = "<!-- go generate ./cmd/namesrv writes the rest of this page -->\n"
)

func TestPagesListEverySetting(t *testing.T) {
	page, err := os.ReadFile(settingsPage)
	if err != nil {
		t.Fatal(err)
	}
	introduction, tables, _ := strings.Cut(string(page), tablesBegin)
	want := flagSettings() + keyTable(t, "Settings of the cluster", func(k settings.Key) bool { return k.Cluster }) +
		keyTable(t, "Settings of one peer", func(k settings.Key) bool { return !k.Cluster && !k.Own && !k.NoEffect }) +
		keyTable(t, "TLS of the client port", func(k settings.Key) bool { return k.Own && !isFlag(k) }) +
		comparedSettings() + withoutEffect()
	if *update {
		tables, err = want, os.WriteFile(settingsPage, []byte(introduction+tablesBegin+want), 0o644)
	}
	if tables != want || err != nil {
		t.Errorf("docs/reference/settings.md is outdated: run go generate ./cmd/namesrv (%v)", err)
	}
}

func isFlag(k settings.Key) bool {
	return slices.ContainsFunc(serverSettings(), func(s serverSetting) bool { return s.setting == k.Name })
}

func restartOf(k settings.Key) string {
	if k.IsDynamic {
		return "no"
	}
	return "yes"
}

// flagSettings leaves the meanings and defaults to docs/commands/server.md.
func flagSettings() string {
	var names, live []string
	for _, s := range serverSettings() {
		names = append(names, "`"+s.setting+"`")
		if key, _ := settings.Lookup(s.setting); key.IsDynamic {
			live = append(live, "`"+s.setting+"`")
		}
	}
	return "\n## Settings that are also flags\n\n" +
		"[`namesrv server`](../commands/server.md) gives the meaning, default and variable of each: `dataDir` is `--data-dir`.\n" +
		"A change needs a restart, except for " + strings.Join(live, ", ") + ".\n\n" + strings.Join(names, ",\n") + "\n"
}

func keyTable(t *testing.T, heading string, belongs func(settings.Key) bool) string {
	text := "\n## " + heading + "\n\n| setting | meaning | default | restart |\n|---|---|---|---|\n"
	for _, k := range settings.All() {
		if !belongs(k) {
			continue
		}
		meaning := k.Meaning()
		if meaning == "" {
			t.Errorf("%s has no meaning", k.Name)
		}
		if least, most := k.Range(); most > 0 {
			meaning += fmt.Sprintf(" (%d to %d)", least, most)
		}
		text += fmt.Sprintf("| `%s` | %s | %s | %s |\n", k.Name, meaning, cmp.Or(k.DefaultText(), "none"), restartOf(k))
	}
	return text
}

func comparedSettings() string {
	var everywhere, voters []string
	for _, k := range settings.All() {
		if k.IsComparedOnReplicas() {
			everywhere = append(everywhere, "`"+k.Name+"`")
		} else if k.IsCompared() {
			voters = append(voters, "`"+k.Name+"`")
		}
	}
	return "\n## Compared settings\n\nOn voters and replicas:\n\n" + strings.Join(everywhere, ",\n") +
		"\n\nOnly on voters:\n\n" + strings.Join(voters, ",\n") + "\n"
}

func withoutEffect() string {
	var entries []string
	for _, k := range settings.All() {
		if !k.NoEffect {
			continue
		}
		entry := "`" + k.Name + "`"
		if k.Default != "" {
			entry += " (" + k.Default + ")"
		}
		entries = append(entries, entry)
	}
	return "\n## Settings without effect\n\n" +
		"Only the Apache NameServer uses these. They accept any value, so that you can keep its file. " +
		"Defaults are in parentheses.\n\n" + strings.Join(entries, ",\n") + "\n"
}
