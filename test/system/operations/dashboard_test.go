//go:build system || long

package operations

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"namesrv/test/system/harness"
)

// metricName matches the names of metrics in a PromQL expression.
var metricName = regexp.MustCompile(`\b(?:namesrv|process|go)_[a-z_]+\b`)

// TestDashboard promises that the Grafana dashboard uses only metrics and labels that a peer has, and that Prometheus
// understands its expressions.
func TestDashboard(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	sendAllKinds(t, c)
	scrape, err := c.Nodes[0].Scrape(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	samples := make(map[string]string) // labels of all samples of a metric
	for _, m := range metricSample.FindAllSubmatch(scrape, -1) {
		samples[string(m[1])] += string(m[2])
	}
	rules := "groups: [{name: dashboard, rules: [\n"
	for _, expr := range dashboardExpressions(t) {
		expr = grafanaVariables.Replace(expr)
		names := metricName.FindAllString(expr, -1)
		if len(names) == 0 {
			t.Errorf("no metric in %s", expr)
		}
		for _, name := range names {
			if _, found := samples[name]; !found {
				t.Errorf("the dashboard uses %s, which a peer does not have", name)
			}
		}
		for _, label := range metricLabel.FindAllStringSubmatch(expr, -1) {
			if !slices.ContainsFunc(names, func(name string) bool { return label[1] == "job" || strings.Contains(samples[name], label[1]+`="`) }) {
				t.Errorf("no metric has the label %s in %s", label[1], expr)
			}
		}
		quoted, _ := json.Marshal(expr) // a JSON text is valid YAML
		rules += "{record: dashboard:expression, expr: " + string(quoted) + "},\n"
	}
	promtool(t, nil, "check", "rules", "--lint=none", harness.WriteFile(t, "rules.yml", rules+"]}]\n"))
}

type panel struct {
	Type, Title string
	Targets     []struct {
		Expr    string
		Instant bool
	}
}

// grafanaVariables replaces the variables in the dashboard's queries.
var grafanaVariables = strings.NewReplacer("$__rate_interval", "1m", "$job", "namesrv")

func dashboardPanels(t *testing.T) []panel {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "..", "deploy", "grafana", "namesrv.json"))
	if err != nil {
		t.Fatal(err)
	}
	var dashboard struct{ Panels []panel }
	if err := json.Unmarshal(text, &dashboard); err != nil {
		t.Fatal(err)
	}
	return dashboard.Panels
}

func dashboardExpressions(t *testing.T) (all []string) {
	t.Helper()
	for _, p := range dashboardPanels(t) {
		for _, target := range p.Targets {
			all = append(all, target.Expr)
		}
	}
	if len(all) == 0 {
		t.Fatal("the dashboard has no expressions")
	}
	return all
}
