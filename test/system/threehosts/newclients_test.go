//go:build long

package threehosts

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// newClients observes the first attempts of newly started Java clients.
type newClients struct {
	*rocketmq.Newcomers
	t *testing.T
}

// startNewClients returns when the JVM has warmed up.
func (tr *traffic) startNewClients(nameServers ...string) newClients {
	ctx := harness.Context(tr.t, limit)
	newcomers, err := rocketmq.StartNewcomers(ctx, tr.t.TempDir(), tr.newTopic(host1), nameServers...)
	if err != nil {
		tr.t.Fatal(err)
	}
	tr.t.Cleanup(newcomers.Kill)
	c := newClients{newcomers, tr.t}
	c.first(2, "consumer", nameServers[0], time.Now())
	return c
}

func isRunning(a rocketmq.FirstAttempt) bool { return a.Result == "" }

// first waits for the results of the first clients of a kind that start after a given time.
func (c newClients) first(count int, kind, nameServers string, since time.Time) (found []rocketmq.FirstAttempt) {
	harness.Eventually(c.t, limit, "new clients", func() error {
		found = slices.DeleteFunc(c.Attempts(), func(a rocketmq.FirstAttempt) bool {
			return a.Kind != kind || a.NameServers != nameServers || a.Began.Before(since)
		})
		if len(found) < count || slices.ContainsFunc(found[:count], isRunning) {
			return fmt.Errorf("fewer than %d %ss have finished", count, kind)
		}
		return nil
	})
	return found[:count]
}

// between waits for the results of all clients that started in a past period.
func (c newClients) between(nameServers string, from, to time.Time) (found []rocketmq.FirstAttempt) {
	harness.Eventually(c.t, limit, "new clients", func() error {
		found = slices.DeleteFunc(c.Attempts(), func(a rocketmq.FirstAttempt) bool {
			return a.NameServers != nameServers || a.Began.Before(from) || a.Began.After(to)
		})
		if i := slices.IndexFunc(found, isRunning); i >= 0 {
			return fmt.Errorf("still running: %v", found[i])
		}
		return nil
	})
	return found
}

// report logs late and failed attempts with their start relative to origin, and returns how many failed.
func (c newClients) report(what string, origin time.Time, attempts []rocketmq.FirstAttempt) (failed int) {
	for _, a := range attempts {
		if a.Result != "ok" && a.Result != "late" {
			failed++
		}
		if a.Result != "ok" {
			c.t.Logf("%s at %+.1f s: %s", a.Kind, a.Began.Sub(origin).Seconds(), a.Result)
		}
	}
	c.t.Logf("=== %s: %d of %d new clients failed", what, failed, len(attempts))
	return failed
}

// reportDuring logs what new clients see during an operation.
func (tr *traffic) reportDuring(what string, operation func(), nameServers ...string) {
	clients := tr.startNewClients(nameServers...)
	defer clients.Kill()
	began := time.Now()
	operation()
	ended := time.Now()
	for _, addr := range nameServers {
		clients.report(what+", "+addr, began, clients.between(addr, began, ended))
	}
}
