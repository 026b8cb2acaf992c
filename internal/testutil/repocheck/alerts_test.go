package repocheck

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

//go:generate go test . -run ^TestPageListsCriticalAlerts -update

var update = flag.Bool("update", false, "write the table of alerts in docs/monitoring.md instead of checking it")

const (
	alertsPage  = "docs/monitoring.md"
	alertsBegin = "<!-- go generate ./internal/testutil/repocheck writes this table -->\n"
)

var (
	alertSummary = regexp.MustCompile(`summary: "(.*)"`)
	alertAdvice  = regexp.MustCompile(`do: "(.*)"`)
	alertFix     = regexp.MustCompile(`# Fix: docs/(\S+)`)
	alertCommand = regexp.MustCompile(`'(namesrv [^']*)'`)

	// forReaders replaces the templates in annotations.
	forReaders = strings.NewReplacer("{{ $labels.instance }}", "a peer", "{{ $value }}", "N",
		" for {{ $labels.use }} connections", "")
)

func TestPageListsCriticalAlerts(t *testing.T) {
	before, rest, _ := strings.Cut(textOf(t, alertsPage), alertsBegin)
	table, after, _ := strings.Cut(rest, "\n\n")
	want := criticalAlerts(t)
	if *update {
		if err := os.WriteFile(alertsPage, []byte(before+alertsBegin+want+"\n\n"+after), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if diff := cmp.Diff(want, table); diff != "" {
		t.Errorf("%s is outdated: run go generate ./internal/testutil/repocheck\n%s", alertsPage, diff)
	}
}

// criticalAlerts returns the table. It reads rules.yml as text, because a YAML parser would drop the comments.
func criticalAlerts(t *testing.T) string {
	table := "| Alert | Meaning | What to do |\n|---|---|---|"
	for _, rule := range strings.Split(textOf(t, "deploy/prometheus/rules.yml"), "- alert: ")[1:] {
		if !strings.Contains(rule, "severity: critical") {
			continue
		}
		name, _, _ := strings.Cut(rule, "\n")
		field := func(pattern *regexp.Regexp) string {
			values := found(pattern, rule)
			if len(values) != 1 {
				t.Fatalf("the alert %s needs one line that matches %s", name, pattern)
			}
			return alertCommand.ReplaceAllString(forReaders.Replace(values[0]), "`$1`")
		}
		table += fmt.Sprintf("\n| [`%s`](%s) | %s | %s |", name, field(alertFix), field(alertSummary), field(alertAdvice))
	}
	if strings.Contains(table, "{{") {
		t.Fatalf("forReaders does not replace a template in:\n%s", table)
	}
	return table
}
