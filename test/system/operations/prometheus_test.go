//go:build system || long

package operations

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestOutageInPrometheus evaluates the dashboard and the alerts in a real Prometheus. The broker lists only two of the
// three peers, as recommended for two sites.
func TestOutageInPrometheus(t *testing.T) {
	harness.Parallel(t)
	harness.NeedProgram(t, "prometheus", "prometheus")
	c := harness.StartCluster(t)
	broker := rocketmq.Registration{Cluster: "c", Broker: "b", Addr: "239.1.1.1:10911", Topics: []string{"t1", "t2"}}
	harness.StartFleet(t, c, []rocketmq.Registration{broker}, time.Second, c.Clients(c.Nodes[2])...)
	p := startPrometheus(t, c)

	p.await("a healthy cluster", map[string]string{"Peers with a leader": "1", "Topics": "2", "Broker addresses": "1"})

	c.Nodes[1].Kill()
	c.Nodes[2].Kill()
	p.await("a lost quorum", map[string]string{"Peers with a leader": "0", "Topics": "2"},
		"NamesrvDown", "NamesrvNoLeader", "NamesrvNoSpare")

	c.Nodes[0].Kill()
	p.await("an outage", map[string]string{
		"Peers with a leader": "0", "Problems": noData, "Topics": noData, "Broker addresses": noData,
		"Requests per second": noData, "p99 latency of route queries": noData,
	}, "NamesrvAllDown", "NamesrvDown", "NamesrvNoSpare")
}

// TestRemovedPeerInPrometheus checks that a waiting peer neither pages nor hides the loss of the members.
func TestRemovedPeerInPrometheus(t *testing.T) {
	harness.Parallel(t)
	harness.NeedProgram(t, "prometheus", "prometheus")
	c := harness.StartCluster(t, "--on-removed", "wait")
	p := startPrometheus(t, c)

	harness.MustCommand(t, c.Nodes[1], "cluster", "remove", c.Nodes[0].ID)
	p.await("a removed peer", map[string]string{"Peers with a leader": "1"}, "NamesrvNotMember")
	c.Nodes[1].Kill()
	p.await("a lost quorum", nil, "NamesrvDown", "NamesrvNoLeader", "NamesrvNoSpare", "NamesrvNotMember")
	c.Nodes[2].Kill()
	p.await("an outage", nil, "NamesrvAllDown", "NamesrvDown", "NamesrvNoSpare", "NamesrvNotMember")
}

func TestRemovedPeerIsNoSpare(t *testing.T) {
	harness.Parallel(t)
	harness.NeedProgram(t, "prometheus", "prometheus")
	c, fourth := harness.StartCluster(t, "--on-removed", "wait"), harness.StartNewcomer(t, "n4")
	join(t, c.Nodes[0], fourth)
	c.Nodes = append(c.Nodes, fourth)
	p := startPrometheus(t, c)

	harness.MustCommand(t, c.Nodes[1], "cluster", "remove", c.Nodes[0].ID)
	p.await("three voters and a removed peer", nil, "NamesrvNotMember")
	c.Nodes[1].Kill()
	p.await("two of three voters", nil, "NamesrvDown", "NamesrvNoSpare", "NamesrvNotMember")
}

const noData = "no data"

// firingAlerts leaves out the alerts that depend on the load of the test machine, or on the phase of a periodic check.
const firingAlerts = `count by (alertname) (ALERTS{alertstate="firing", severity!="info",
	alertname!~"Namesrv(Slow.*|Errors|Unconfirmed|LeaderFlaps|Finding)"})`

type prometheusServer struct {
	t    *testing.T
	addr string
}

// startPrometheus runs the shipped rules without their delays, and returns when they have seen all peers.
func startPrometheus(t *testing.T, c *harness.Cluster) prometheusServer {
	rules := readFile(t, deployFile(t, "prometheus", "rules.yml"))
	rules = regexp.MustCompile(`(?m)^ +for: .*\n`).ReplaceAllString(rules, "")
	var targets []string
	for _, n := range c.Nodes {
		targets = append(targets, strconv.Quote(n.Admin))
	}
	config := fmt.Sprintf(`
global: {scrape_interval: 2s, evaluation_interval: 1s}
rule_files: [%q]
scrape_configs: [{job_name: namesrv, static_configs: [{targets: [%s]}]}]
`, harness.WriteFile(t, "rules.yml", rules), strings.Join(targets, ", "))
	addr, err := rocketmq.FreeAddr()
	if err != nil {
		t.Fatal(err)
	}
	server, err := process.Start(process.Config{Path: "prometheus", Args: []string{
		"--config.file", harness.WriteFile(t, "prometheus.yml", config),
		"--storage.tsdb.path", t.TempDir(), "--web.listen-address", addr,
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Kill)
	p := prometheusServer{t, addr}
	harness.Eventually(t, 2*time.Minute, "Prometheus evaluates the rules", func() error {
		if up, err := p.query(fmt.Sprint("namesrv:up:sum offset 2s == ", len(targets))); len(up) == 0 {
			return errors.Join(err, errors.New(server.Stderr()))
		}
		return nil
	})
	return p
}

// await waits until the stat panels show the given values, by title, and exactly the given alerts fire.
func (p prometheusServer) await(what string, stats map[string]string, alerts ...string) {
	p.t.Helper()
	harness.Eventually(p.t, 2*time.Minute, "Prometheus shows "+what, func() error {
		return errors.Join(p.checkPanels(stats), p.checkAlerts(alerts))
	})
}

func (p prometheusServer) checkPanels(want map[string]string) error {
	shown := make(map[string]string)
	for _, panel := range dashboardPanels(p.t) {
		for _, target := range panel.Targets {
			if panel.Type == "stat" && !target.Instant {
				p.t.Fatalf("%q has a range query, so it would show its last value during an outage", panel.Title)
			}
			samples, err := p.query(grafanaVariables.Replace(target.Expr))
			if err != nil {
				return err
			}
			if shown[panel.Title] = noData; len(samples) > 0 {
				shown[panel.Title] = fmt.Sprint(samples[0].Value[1])
			} else if panel.Type == "stat" && want[panel.Title] != noData {
				return fmt.Errorf("%q shows no data", panel.Title)
			}
		}
	}
	for title, value := range want {
		if shown[title] != value {
			return fmt.Errorf("%q shows %q, want %q", title, shown[title], value)
		}
	}
	return nil
}

func (p prometheusServer) checkAlerts(want []string) error {
	samples, err := p.query(firingAlerts)
	var firing []string
	for _, s := range samples {
		firing = append(firing, s.Metric["alertname"])
	}
	if slices.Sort(firing); err == nil && !slices.Equal(firing, want) {
		return fmt.Errorf("the alerts are %v, want %v", firing, want)
	}
	return err
}

type promSample struct {
	Metric map[string]string
	Value  [2]any // time and value
}

func (p prometheusServer) query(expr string) ([]promSample, error) {
	client := http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	res, err := client.PostForm("http://"+p.addr+"/api/v1/query", url.Values{"query": {expr}})
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	var body struct {
		Error string
		Data  struct{ Result []promSample }
	}
	if err := json.NewDecoder(res.Body).Decode(&body); err != nil {
		return nil, err
	}
	if body.Error != "" {
		return nil, fmt.Errorf("%s: %s", expr, body.Error)
	}
	return body.Data.Result, nil
}
