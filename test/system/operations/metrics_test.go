//go:build system || long

package operations

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestMetricsOfACluster promises that Prometheus accepts the metrics, that the alert rules use only existing ones, and
// that members have the same metrics as the single server from which docs/reference/metrics.md is generated.
func TestMetricsOfACluster(t *testing.T) {
	harness.Parallel(t)
	single, c := harness.StartNode(t, "single"), harness.StartCluster(t)
	sendAllKinds(t, c)
	want := shownMetrics(t, metricsText(t, single))
	for _, n := range c.Nodes {
		text := metricsText(t, n)
		if shown := shownMetrics(t, text); !maps.Equal(shown, want) {
			t.Errorf("%s has the metrics\n%v\nbut a single server has\n%v", n.ID, shown, want)
		}
		promtool(t, text, "check", "metrics")
	}
	rules := readFile(t, deployFile(t, "prometheus", "rules.yml"))
	for _, name := range regexp.MustCompile(`\bnamesrv_[a-z_]+`).FindAllString(rules, -1) {
		if _, ok := want[familyOf(name, want)]; !ok {
			t.Errorf("rules.yml uses %s, which no peer has", name)
		}
	}
}

func metricsText(t *testing.T, n *harness.Node) []byte {
	t.Helper()
	text, err := n.Scrape(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return text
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

// metric is the type and the sorted labels of a metric.
type metric struct{ kind, labels string }

var (
	metricType   = regexp.MustCompile(`(?m)^# TYPE (\S+) (\S+)$`)
	metricSample = regexp.MustCompile(`(?m)^([a-z_]+)(?:\{(.*)\})? `)
	metricLabel  = regexp.MustCompile(`([a-z_]+)="`)
)

// shownMetrics parses the response to GET /metrics. It omits the metrics of the Prometheus library itself.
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
