//go:build system || long

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/systemtest/harness"
)

// The tests in this file check that what is kept for scripts of earlier releases not only exists, but tells the truth.

func commandJSON[T any](t *testing.T, at *harness.Node, args ...string) (value T) {
	t.Helper()
	if err := json.Unmarshal([]byte(harness.MustCommand(t, at, append(args, "-o", "json")...)), &value); err != nil {
		t.Fatal(err)
	}
	return value
}

func TestEveryPeerKnowsTheLastRestore(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	leader, followers := harness.Leader(t, c)
	check := func(want string, nodes ...*harness.Node) {
		t.Helper()
		for _, n := range nodes {
			if got := commandJSON[api.RestoreState](t, n, "snapshot", "status"); got != (api.RestoreState{Restored: want}) {
				t.Errorf("%s says %+v, want the restore %q", n.ID, got, want)
			}
		}
	}
	check("", c.Nodes...)
	file := filepath.Join(t.TempDir(), "backup")
	harness.MustCommand(t, leader, "snapshot", "save", file)
	var last string
	for _, n := range followers {
		id := commandJSON[api.Restored](t, n, "snapshot", "restore", file).ID
		if id == "" || id == last {
			t.Fatalf("the restore has the ID %q after %q", id, last)
		}
		last = id
		check(id, c.Nodes...)
	}
	followers[1].Kill()
	harness.Start(t, followers[1])
	harness.AwaitReady(t, followers[1])
	check(last, followers[1])

	followers[0].Kill()
	followers[1].Kill()
	harness.Eventually(t, 30*time.Second, "no answer without a leader", func() error {
		if code, stdout, stderr := harness.Command(t, leader, "snapshot", "status"); code != 3 {
			return fmt.Errorf("exit code %d: %s%s", code, stdout, stderr)
		}
		return nil
	})
}

func TestJoinWait(t *testing.T) {
	harness.Parallel(t)
	first, second, third := harness.StartNode(t, "n1"), harness.StartNewcomer(t, "n2"), harness.StartNewcomer(t, "n3")
	harness.CheckWords(t, harness.MustCommand(t, first, "--wait", "1m", "cluster", "join", "n2", second.Peer), "n2 is a voter")
	harness.CheckWords(t, harness.MustCommand(t, first, "cluster", "join", "n3", third.Peer, "--wait", "0"), "will become a voter once it catches up")
	harness.FailingCommand(t, first, 1, []string{"unknown-broker"}, "--wait", "broker", "drain", "unknown-broker")
	if _, help, _ := harness.Run(t, "cluster", "join", "--help"); strings.Contains(help, "--wait") {
		t.Errorf("the help text shows the former name:\n%s", help)
	}
}

func TestFormerMetricsHaveThePresentValues(t *testing.T) {
	harness.Parallel(t)
	_, followers := harness.Leader(t, harness.StartCluster(t))
	harness.Ask(t, followers[0].Client, rocketmq.RouteOf("T"))
	harness.Eventually(t, 10*time.Second, "equal values", func() error { // a round can end during a scrape
		text, err := followers[0].Scrape(t.Context())
		if err != nil {
			return err
		}
		return compareFormerMetrics(text)
	})
}

func compareFormerMetrics(text []byte) error {
	samples := func(name string) string {
		return strings.ReplaceAll(strings.Join(regexp.MustCompile(`(?m)^namesrv_`+name+`.*$`).FindAllString(string(text), -1), "\n"), name, "")
	}
	for former, present := range map[string]string{
		"confirm_questions_total": "read_index_calls_total", "confirm_round_seconds": "read_index_round_seconds",
		"confirm_round_failures_total": "read_index_round_failures_total", "expiry_held_total": "expiry_postponed_total",
	} {
		if samples(former) == "" || samples(former) != samples(present) {
			return fmt.Errorf("%s:\n%s\n%s:\n%s", former, samples(former), present, samples(present))
		}
	}
	for _, series := range []string{`registrations_total{result="touched"} 0`, `log_write_seconds_count{op="truncate"}`} {
		if err := harness.Contains(text, series); err != nil {
			return err
		}
	}
	if strings.Contains(samples("confirm_questions_total"), `{by="follower"} 0`) {
		return errors.New("the read was not counted")
	}
	return nil
}
