package main

import (
	"context"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
)

func TestStatusTable(t *testing.T) {
	tests := []struct {
		name   string
		status api.Status
		want   string // expected line of the output
	}{
		{"a leader", api.Status{State: "leader"}, "last contact   this peer is the leader\n"},
		{"a follower", api.Status{State: "follower", LastContact: 312}, "last contact   with the leader 312 ms ago\n"},
		{"a replica", api.Status{State: "follower", Role: "replica"}, "state          replica\n"},
		{"before any leader", api.Status{State: "candidate", LastContact: -1}, "last contact   no contact with a leader yet\n"},
		{"brokers", api.Status{Brokers: 7, Sessions: 5}, "brokers        7 addresses, 5 of them connected here\n"},
		{"the disk", api.Status{LogBytes: 4096, Snapshot: 9}, "log            4096 bytes, snapshot at index 9\n"},
		{"newest tables", api.Status{Linearizable: true}, "linearizable   yes\n"},
		{"old answers", api.Status{Unconfirmed: 3}, "linearizable   no; 3 responses since startup were not confirmed by a leader\n"},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			var out strings.Builder
			statusTable(&out, tc.status)
			if !strings.Contains(out.String(), tc.want) {
				t.Errorf("no line %q in:\n%s", tc.want, &out)
			}
		})
	}
}

func TestOverview(t *testing.T) {
	p := servePeer(t, "")
	p.members = []api.Member{{ID: "n1", Peer: "ns1:9875", Client: "ns1:9876", Voter: true, Leader: true, Reachable: true}}
	p.findings = make([]api.Finding, 12)
	p.findings[0].Title = "Peer n1 refuses a client"
	got := runProgram(t, "--admin", "127.0.0.1:1,"+p.url, "status")
	for _, part := range []string{"Serving, no problems found\n\nID ", "n1  leader  yes ", "broker-a  0   h:1 ", "0 topics", "12 problems: see namesrv doctor\n  Peer n1 refuses a client\n", "and 2 more\n"} {
		if !strings.Contains(got.stdout, part) {
			t.Errorf("the status lacks %q: %+v", part, got)
		}
	}
	for row := range strings.SplitSeq(got.stdout, "\n") {
		if len(row) > 100 {
			t.Errorf("a row has %d columns: %s", len(row), row)
		}
	}
}

// TestNoPeerAnswers promises that the error message names all peers in the flag --admin if none of them answers.
func TestNoPeerAnswers(t *testing.T) {
	runProgram(t, "status", "--admin", "127.0.0.1:1, 127.0.0.1:2").oneLine(t, cliutil.ExitFailed, "127.0.0.1:1", "127.0.0.1:2", "is the server running?")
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
	if code := <-done; code != cliutil.ExitDone {
		t.Errorf("exit code %d", code)
	}
}

// writeChan is a channel that implements io.Writer. It passes each written text to the test.
type writeChan chan string

func (w writeChan) Write(p []byte) (int, error) {
	w <- string(p)
	return len(p), nil
}
