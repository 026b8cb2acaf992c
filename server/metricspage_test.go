package server

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

//go:generate go test . -run ^TestPageListsEveryMetric -update

var update = flag.Bool("update", false, "write the tables of docs/reference/metrics.md instead of checking them")

const (
	metricsPage = "../docs/reference/metrics.md"
	tablesBegin = "<!-- go generate ./server writes the rest of this page -->\n"
)

var (
	// metricFamily matches a metric's name, help text and type, and the labels of its first sample.
	metricFamily = regexp.MustCompile(`(?m)^# HELP (namesrv_\w+) (.*)\n# TYPE \w+ (\w+)\n\w+(\{.*\})? `)
	metricLabel  = regexp.MustCompile(`(\w+)="`)
)

func TestPageListsEveryMetric(t *testing.T) {
	page, err := os.ReadFile(metricsPage)
	if err != nil {
		t.Fatal(err)
	}
	introduction, tables, _ := strings.Cut(string(page), tablesBegin)
	scraped := scrapeNewPeer(t)
	want := metricTables(scraped)
	if *update {
		tables, err = want, os.WriteFile(metricsPage, []byte(introduction+tablesBegin+want), 0o644)
	}
	if diff := cmp.Diff(want, tables); diff != "" || err != nil {
		t.Errorf("docs/reference/metrics.md is outdated: run go generate ./server (%v)\n%s", err, diff)
	}
	for _, name := range regexp.MustCompile(`namesrv_\w+`).FindAllString(introduction, -1) {
		if !strings.Contains(scraped, "# HELP "+name+" ") {
			t.Errorf("docs/reference/metrics.md mentions %s, which does not exist", name)
		}
	}
}

// scrapeNewPeer starts a single server and returns its response to GET /metrics.
func scrapeNewPeer(t *testing.T) string {
	t.Helper()
	cfg := newConfig(t, nil)
	cfg.AdminListen.Port = freePort(t)
	stop := startPeer(t, cfg)
	defer func() {
		if err := stop(); err != nil {
			t.Error(err)
		}
	}()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get("http://" + cfg.AdminListen.String() + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("%s, %v", response.Status, err)
	}
	return string(text)
}

// metricTables returns one table for each type of metric.
func metricTables(scraped string) string {
	rows := make(map[string]string)
	for _, m := range metricFamily.FindAllStringSubmatch(scraped, -1) {
		name, help, table := m[1]+labelNames(m[4]), m[2], m[3]
		rows[table] += fmt.Sprintf("| `%s` | %s |\n", name, help)
	}
	const header = "\n\n| name | meaning |\n|---|---|\n"
	return "\n## Gauges" + header + rows["gauge"] +
		"\n## Counters" + header + rows["counter"] +
		"\n## Histograms" + header + rows["histogram"]
}

// labelNames turns a sample's labels, such as {code="105",le="1"}, into {code}.
func labelNames(labels string) string {
	var names []string
	for _, m := range metricLabel.FindAllStringSubmatch(labels, -1) {
		if m[1] != "le" { // the bucket of a histogram
			names = append(names, m[1])
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "{" + strings.Join(names, ",") + "}"
}
