//go:build system || long

package operations

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/systemtest/harness"
)

// TestMetricsAreDocumented promises that docs/reference/metrics.md lists exactly the metrics of a peer, with their types and
// labels, and that Prometheus accepts the metrics.
func TestMetricsAreDocumented(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	sendAllKinds(t, c)
	documented := documentedMetrics(t)
	for _, n := range c.Nodes {
		text, err := n.Scrape(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		shown := shownMetrics(t, text)
		for _, name := range slices.Sorted(maps.Keys(shown)) {
			switch want, ok := documented[name]; {
			case !ok:
				t.Errorf("%s has the metric %s, which docs/reference/metrics.md does not list", n.ID, name)
			case want != shown[name]:
				t.Errorf("%s has %s as %v, but docs/reference/metrics.md says %v", n.ID, name, shown[name], want)
			}
		}
		for name := range documented {
			if _, ok := shown[name]; !ok {
				t.Errorf("docs/reference/metrics.md lists %s, which %s does not have", name, n.ID)
			}
		}
		promtool(t, text, "check", "metrics")
	}
}

// sendAllKinds sends successful, failing and unknown requests, because some metrics appear only after the first
// request of their kind.
func sendAllKinds(t *testing.T, c *harness.Cluster) {
	t.Helper()
	ctx := harness.Context(t, 30*time.Second)
	for i, n := range c.Nodes {
		conn := harness.Dial(t, n.Client)
		r := rocketmq.Registration{Cluster: "c", Broker: "b" + n.ID, Addr: fmt.Sprintf("239.1.1.%d:10911", i), Topics: []string{"t1", "t2"}}
		for _, f := range []*rocketmq.Frame{r.Frame(), r.Heartbeat(), rocketmq.PutKV("ns", "key", n.ID), rocketmq.RouteOf("t1")} {
			if a, err := conn.Call(ctx, f); err != nil || a.Code != rocketmq.Success {
				t.Fatalf("request %d at %s: %+v, %v", f.Code, n.ID, a, err)
			}
		}
		for _, f := range []*rocketmq.Frame{rocketmq.RouteOf("none"), {Code: 31999}} {
			if a, err := conn.Call(ctx, f); err != nil || a.Code == rocketmq.Success {
				t.Fatalf("request %d at %s: %+v, %v", f.Code, n.ID, a, err)
			}
		}
	}
}

// metric is what docs/reference/metrics.md must say about a metric: its type and its sorted labels.
type metric struct{ kind, labels string }

var (
	metricType   = regexp.MustCompile(`(?m)^# TYPE (\S+) (\S+)$`)
	metricSample = regexp.MustCompile(`(?m)^([a-z_]+)(?:\{(.*)\})? `)
	metricLabel  = regexp.MustCompile(`([a-z_]+)="`)
	metricRow    = regexp.MustCompile("(?m)^\\| `([a-z_]+)` \\| (\\w+) \\| [^|]+ \\|([^|]*)\\|[^|]+\\|")
)

// shownMetrics parses the answer to GET /metrics. It omits the metrics of the Prometheus library itself.
func shownMetrics(t *testing.T, text []byte) map[string]metric {
	t.Helper()
	shown := make(map[string]metric)
	for _, m := range metricType.FindAllSubmatch(text, -1) {
		if name := string(m[1]); !strings.HasPrefix(name, "go_") && !strings.HasPrefix(name, "process_") {
			shown[name] = metric{kind: string(m[2])}
		}
	}
	for _, m := range metricSample.FindAllSubmatch(text, -1) {
		name := familyOf(string(m[1]), shown)
		known, ok := shown[name]
		if !ok {
			continue
		}
		var labels []string
		for _, l := range metricLabel.FindAllSubmatch(m[2], -1) {
			if string(l[1]) != "le" {
				labels = append(labels, string(l[1]))
			}
		}
		known.labels = strings.Join(slices.Sorted(slices.Values(labels)), " ")
		shown[name] = known
	}
	if len(shown) == 0 {
		t.Fatalf("no metrics in:\n%s", text)
	}
	return shown
}

// familyOf returns the name of the metric that a line of GET /metrics belongs to. The lines of a histogram have the
// name of the metric with the suffix _bucket, _sum or _count.
func familyOf(sample string, known map[string]metric) string {
	for _, suffix := range []string{"_bucket", "_sum", "_count"} {
		if name, ok := strings.CutSuffix(sample, suffix); ok && known[name].kind == "histogram" {
			return name
		}
	}
	return sample
}

// documentedMetrics parses the tables in docs/reference/metrics.md.
func documentedMetrics(t *testing.T) map[string]metric {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "docs", "reference", "metrics.md"))
	if err != nil {
		t.Fatal(err)
	}
	documented := make(map[string]metric)
	for _, m := range metricRow.FindAllSubmatch(text, -1) {
		if _, twice := documented[string(m[1])]; twice {
			t.Errorf("docs/reference/metrics.md lists %s twice", m[1])
		}
		labels := strings.FieldsFunc(string(m[3]), func(r rune) bool { return strings.ContainsRune("`, ", r) })
		documented[string(m[1])] = metric{kind: string(m[2]), labels: strings.Join(slices.Sorted(slices.Values(labels)), " ")}
	}
	if len(documented) == 0 {
		t.Fatal("no metrics found in docs/reference/metrics.md")
	}
	return documented
}

// promtool checks the input with the Prometheus program promtool, and fails the test if the program finds a problem.
func promtool(t *testing.T, stdin []byte, args ...string) {
	t.Helper()
	harness.NeedProgram(t, "promtool", "prometheus")
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute) // the tests of the rules need seconds of processor time, which they share with all parallel tests
	defer cancel()
	cmd := exec.CommandContext(ctx, "promtool", args...)
	cmd.Stdin = bytes.NewReader(stdin)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}
