//go:build system || long

package conformance

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	minResponses = 400 // the test fails if it compares fewer than 400 answers of the single server, or of the cluster
	atOnce       = 6   // number of scenarios that run at the same time
)

// settingsFile is the content of the configuration file of all tested servers. To save time, the servers check more
// often than by default whether a broker has stopped sending heartbeats. Before they exit, they answer all requests
// that they have received.
const settingsFile = "scanNotActiveBrokerInterval=500\nenableShutdownGracefully=true\nshutdownWaitTimeSeconds=3\n" +
	"enableControllerInNamesrv=true\nscanInactiveMasterInterval=500\norderMessageEnable=true\n"

// TestConformance promises that every response of this name server is the same as that of the Apache name server, except
// for the intended differences in deviations_test.go. It tests a single server and a cluster. In the cluster, one
// follower gets all writes, and another one gets all reads.
func TestConformance(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default)
	for _, problem := range tableProblems() {
		t.Error("deviations: " + problem)
	}
	stock, ours := startTargets(t)
	transcripts := map[string][][]line{}
	var mu sync.Mutex // guards the map above
	var all sync.WaitGroup
	for _, at := range append([]target{stock}, ours...) {
		all.Go(func() {
			lines := runAll(at)
			mu.Lock()
			defer mu.Unlock()
			transcripts[at.name] = lines
		})
	}
	all.Wait()
	used := map[string]int{} // how often each intended difference appeared, by its key in docs/reference/deviations.md
	for _, at := range ours {
		t.Run(at.name, func(t *testing.T) {
			c := comparison{used: used}
			for i, s := range scenarios {
				for _, difference := range c.compare(s.name, transcripts[stock.name][i], transcripts[at.name][i]) {
					t.Error(difference)
				}
			}
			t.Logf("%s: %d scenarios, %d answers compared, %d equal, %d with a listed deviation, %d different",
				at.name, len(scenarios), c.compared, c.equal, c.listed, c.compared-c.equal-c.listed)
			if c.compared < minResponses {
				t.Errorf("%d answers compared, want at least %d", c.compared, minResponses)
			}
		})
	}
	for _, d := range deviations {
		if used[d.key] == 0 {
			t.Errorf("deviation %s: no answer needs this row, so it can be deleted", d.key)
		}
		t.Logf("deviation %s: %d answers: %s", d.key, used[d.key], d.reason)
	}
}

// runAll runs all scenarios with one server or cluster. It returns the responses in the order of the scenarios.
func runAll(at target) [][]line {
	lines := make([][]line, len(scenarios))
	for _, now := range []phase{fresh, together, exclusive} {
		running := make(chan struct{}, 1)
		if now == together {
			running = make(chan struct{}, atOnce)
		}
		var wg sync.WaitGroup
		for i, s := range scenarios {
			if s.phase != now {
				continue
			}
			running <- struct{}{}
			wg.Go(func() {
				lines[i] = s.at(at, i)
				<-running
			})
		}
		wg.Wait()
	}
	return lines
}

// comparison counts how many answers of one server or cluster are equal to those of the Apache name server.
type comparison struct {
	compared, equal, listed int

	used map[string]int // how often each intended difference appeared, by its key in docs/reference/deviations.md
}

// compare compares the responses of this name server (ours) with those of the Apache name server (stock). It describes
// each difference that is not intended.
func (c *comparison) compare(scenario string, stock, ours []line) []string {
	if len(stock) != len(ours) {
		return []string{fmt.Sprintf("[%s] %d answers from the stock server, %d from ours:\nstock %s\nours  %s", scenario, len(stock), len(ours), lastResponse(stock), lastResponse(ours))}
	}
	var differences []string
	for i, want := range stock {
		c.compared++
		got := ours[i]
		if want.label == got.label && want.text == got.text {
			c.equal++
			continue
		}
		at := slices.IndexFunc(deviations, func(d deviation) bool {
			return want.label == got.label && d.covers(scenario, want.label, want.text, got.text)
		})
		if at >= 0 {
			c.listed++
			c.used[deviations[at].key]++
			continue
		}
		a, b := differingParts(want.text, got.text)
		differences = append(differences, fmt.Sprintf("[%s] %s\nstock %s %s\nours  %s", scenario, got.label, a, want.exception, b))
	}
	return differences
}

// differingParts returns the parts of two texts that differ, with some characters around them.
func differingParts(a, b string) (string, string) {
	const around = 60
	start := 0
	for start < min(len(a), len(b)) && a[start] == b[start] {
		start++
	}
	end := 0
	for end < min(len(a), len(b))-start && a[len(a)-1-end] == b[len(b)-1-end] {
		end++
	}
	part := func(s string) string {
		from, to := max(0, start-around), min(len(s), len(s)-end+around)
		return strings.Repeat("…", min(1, from)) + s[from:to] + strings.Repeat("…", min(1, len(s)-to))
	}
	return part(a), part(b)
}

// lastResponse returns the last recorded answer of a scenario, as a text for error messages.
func lastResponse(lines []line) string {
	if len(lines) == 0 {
		return "nothing"
	}
	end := lines[len(lines)-1]
	return end.label + ": " + end.text
}

// startTargets starts the Apache name server, a single server of this project, and a cluster of three. All have the
// same settings.
func startTargets(t *testing.T) (stock target, ours []target) {
	t.Helper()
	binary := harness.Binary(t)
	file := filepath.Join(t.TempDir(), "namesrv.properties")
	if err := os.WriteFile(file, []byte(settingsFile), 0o644); err != nil {
		t.Fatal(err)
	}
	var cluster, single target
	var all sync.WaitGroup
	var errs [3]error
	all.Go(func() { stock, errs[0] = startStock(t) })
	all.Go(func() { single, errs[1] = startSingle(t, binary, file) })
	all.Go(func() { cluster, errs[2] = startCluster(t, binary, file) })
	all.Wait()
	if err := errors.Join(errs[:]...); err != nil {
		t.Fatal(err)
	}
	return stock, []target{single, cluster}
}

func startStock(t *testing.T) (target, error) {
	s, err := rocketmq.StartStock(harness.Context(t, time.Minute), rocketmq.StockConfig{
		Dir: t.TempDir(), Properties: strings.Fields(settingsFile), Controller: true,
	})
	if err != nil {
		return target{}, err
	}
	t.Cleanup(s.Kill)
	return target{
		name: "stock", write: s.Addr, read: s.Addr, controller: s.Controller,
	}, nil
}

func startSingle(t *testing.T, binary, file string) (target, error) {
	n, err := harness.NewNode(binary, "alone", t.TempDir(), "-c", file)
	if err != nil {
		return target{}, err
	}
	t.Cleanup(n.Kill)
	return target{name: "single", write: n.Client, read: n.Client}, n.Start(harness.Context(t, time.Minute))
}

func startCluster(t *testing.T, binary, file string) (target, error) {
	c, err := harness.NewCluster(binary, t.TempDir(), 3, "-c", file)
	if err != nil {
		return target{}, err
	}
	t.Cleanup(c.Kill)
	ctx := harness.Context(t, time.Minute)
	if err := c.Start(ctx); err != nil {
		return target{}, err
	}
	_, followers, err := harness.FindLeader(ctx, c.Nodes)
	if err != nil {
		return target{}, err
	}
	return target{name: "followers", write: followers[0].Client, read: followers[1].Client}, nil
}

// rowKey finds the first column of each row in the table of docs/reference/deviations.md.
var rowKey = regexp.MustCompile("(?m)^\\| `([a-z0-9-]+)` \\|")

// TestDeviationsAreDocumented promises that the table in docs/reference/deviations.md has one row for each difference in
// deviations_test.go, and no empty columns.
func TestDeviationsAreDocumented(t *testing.T) {
	text, err := os.ReadFile("../../../docs/reference/deviations.md")
	if err != nil {
		t.Fatal(err)
	}
	var documented, listed []string
	for _, found := range rowKey.FindAllStringSubmatch(string(text), -1) {
		documented = append(documented, found[1])
	}
	for _, d := range deviations {
		listed = append(listed, d.key)
	}
	slices.Sort(documented)
	slices.Sort(listed)
	if !slices.Equal(documented, listed) {
		t.Errorf("rows of docs/reference/deviations.md: %q\nrows of the test:           %q", documented, listed)
	}
	if strings.Contains(string(text), "|  |") || strings.Contains(string(text), "| |") {
		t.Error("docs/reference/deviations.md has an empty column")
	}
}
