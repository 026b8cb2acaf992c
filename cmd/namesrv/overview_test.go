package main

import (
	"context"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/findings"
	"namesrv/internal/membership"
)

func TestOverview(t *testing.T) {
	p := servePeer(t, "")
	p.members = []membership.Member{{ID: "n1", Peer: "ns1:9875", Client: "ns1:9876", Voter: true, Leader: true, Reachable: true}}
	p.findings = make([]findings.Finding, 12)
	p.findings[0].Title = "Peer n1 refuses a client"
	got := runProgram(t, "--admin", "127.0.0.1:1,"+p.url, "status")
	for _, part := range []string{"healthy: n1 leads\n", "n1  leader  yes ", "broker-a  0   h:1 ", "0 topics", "12 problems: see namesrv doctor\n  Peer n1 refuses a client\n", "and 2 more\n"} {
		if !strings.Contains(got.stdout, part) {
			t.Errorf("the status lacks %q: %+v", part, got)
		}
	}
	for _, row := range strings.Split(got.stdout, "\n") {
		if len(row) > 100 {
			t.Errorf("a row has %d columns: %s", len(row), row)
		}
	}
}

// TestNoPeerAnswers promises that the error message names all peers in the flag --admin if none of them answers.
func TestNoPeerAnswers(t *testing.T) {
	runProgram(t, "status", "--admin", "127.0.0.1:1, 127.0.0.1:2").oneLine(t, exitFailed, "127.0.0.1:1", "127.0.0.1:2", "is the server running?")
}

// TestWatchContinuesAfterErrors promises that "status --watch" runs until it is interrupted, even if there is no
// leader.
func TestWatchContinuesAfterErrors(t *testing.T) {
	p := servePeer(t, "")
	p.err = api.ErrNoLeader
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	refreshed := make(writeChan)
	done := make(chan int)
	go func() {
		done <- run(ctx, []string{"namesrv", "status", "--watch"}, strings.NewReader(""), refreshed, refreshed)
	}()
	for range 2 {
		if page := <-refreshed; !strings.Contains(page, "no leader") {
			t.Errorf("printed %q", page)
		}
	}
	cancel()
	if code := <-done; code != exitDone {
		t.Errorf("exit code %d", code)
	}
}

// writeChan is a channel that implements io.Writer. It passes each written text to the test.
type writeChan chan string

func (w writeChan) Write(p []byte) (int, error) {
	w <- string(p)
	return len(p), nil
}
