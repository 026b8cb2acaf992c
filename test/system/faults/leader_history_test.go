//go:build system || long

package faults

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"syscall"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/test/system/harness"
)

// TestElectionsAreInTheHistory promises that "namesrv events" and the web page show each change of the leader, with an
// upper bound for the time without one.
func TestElectionsAreInTheHistory(t *testing.T) {
	harness.Parallel(t)
	const outage = 3 * time.Second
	for name, tc := range map[string]struct {
		fail, heal func(*testing.T, *harness.Node)
		spared     int // number of followers that keep running
	}{
		"majority killed": {fail: func(_ *testing.T, n *harness.Node) { n.Kill() }, heal: harness.Launch, spared: 1},
		"all killed":      {fail: func(_ *testing.T, n *harness.Node) { n.Kill() }, heal: harness.Launch},
		"all paused": {
			fail: func(t *testing.T, n *harness.Node) { harness.Signal(t, n, syscall.SIGSTOP) },
			heal: func(t *testing.T, n *harness.Node) { harness.Signal(t, n, syscall.SIGCONT) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := harness.StartCluster(t)
			leader, followers := harness.Leader(t, c)
			awaitLevel(t, leader, 2)
			written := time.Now()
			harness.Put(t, leader.Client, "before", "the outage")
			failing := followers[tc.spared:]
			for _, n := range append(slices.Clone(failing), leader) {
				tc.fail(t, n)
			}
			harness.Sleep(t, outage)
			for _, n := range failing {
				tc.heal(t, n)
			}
			next, _ := harness.Leader(t, c, leader)
			e := awaitElection(t, followers[0], next, written)
			if got, most := leaderless(t, e), time.Since(written)+2*time.Second; got < outage || got > most {
				t.Errorf("%q, want a time from %s to %s", e.Detail, outage, most)
			}
			harness.CheckWords(t, harness.MustCommand(t, followers[1], "events"), e.Member+" became the leader: "+e.Detail+"\n", e.Why)
			harness.CheckWords(t, changesPage(t, followers[1]), " became the leader", e.Detail, e.Why)
		})
	}
}

// TestSingleServerHasNoElections promises that restarts of a server without other peers add nothing to its history.
func TestSingleServerHasNoElections(t *testing.T) {
	harness.Parallel(t)
	n := harness.StartNode(t, "single")
	awaitLevel(t, n, 2)
	n.Stop()
	harness.Start(t, n)
	harness.Put(t, n.Client, "after", "the restart")
	if events := eventsAt(t, n); len(events) != 2 {
		t.Errorf("%+v, want the first start and one key", events)
	}
}

func awaitLevel(t *testing.T, n *harness.Node, want float64) {
	t.Helper()
	harness.Eventually(t, 30*time.Second, "the feature level is raised", func() error {
		if got := harness.Metric(t, n, "namesrv_feature_level"); got < want {
			return fmt.Errorf("it is %v", got)
		}
		return nil
	})
}

func eventsAt(t *testing.T, n *harness.Node) []api.Event {
	t.Helper()
	var found api.Events
	if err := json.Unmarshal([]byte(harness.MustCommand(t, n, "events", "-o", "json")), &found); err != nil {
		t.Fatal(err)
	}
	return found.Events
}

// awaitElection returns the first election after the given time. It waits until the history also contains that of the
// given leader, which is a later one if a busy machine has caused several.
func awaitElection(t *testing.T, at, leader *harness.Node, after time.Time) (first api.Event) {
	t.Helper()
	harness.Eventually(t, 30*time.Second, "the election is in the history", func() error {
		elections := slices.DeleteFunc(eventsAt(t, at), func(e api.Event) bool { return e.Kind != "leader" || e.Time.Before(after) })
		if !slices.ContainsFunc(elections, func(e api.Event) bool { return e.Member == leader.ID }) {
			return fmt.Errorf("the elections are %+v", elections)
		}
		first = elections[0]
		return nil
	})
	return first
}

func leaderless(t *testing.T, e api.Event) time.Duration {
	t.Helper()
	seconds := regexp.MustCompile(`^no leader for at most ([\d.]+) s`).FindStringSubmatch(e.Detail)
	if seconds == nil {
		t.Fatalf("no time in %+v", e)
	}
	d, err := time.ParseDuration(seconds[1] + "s")
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s: %s (%s)", e.Title, e.Detail, e.Why)
	return d
}

func changesPage(t *testing.T, n *harness.Node) string {
	t.Helper()
	response, err := (&http.Client{Timeout: 30 * time.Second}).Get("http://" + n.Admin + "/changes")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}
