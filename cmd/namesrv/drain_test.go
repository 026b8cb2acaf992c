package main

import (
	"strings"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
)

// TestSafeToRestart promises that "broker drain --wait" waits until all known clients have asked for new routes. If a peer
// possibly does not know all its clients, for example after a restart, the command also waits for api.PollInterval.
func TestSafeToRestart(t *testing.T) {
	restarted, now := []string{"n2"}, time.Now()
	steps := []struct {
		after time.Duration
		w     api.Writers
		want  bool
	}{
		{0, api.Writers{Writers: 1}, false},
		{0, api.Writers{}, true},
		{0, api.Writers{Unsure: restarted}, false},
		{api.PollInterval - 1, api.Writers{Unsure: restarted}, false},
		{1, api.Writers{Unsure: restarted}, true},
		{0, api.Writers{Unsure: restarted, Writers: 1}, false},
		{0, api.Writers{Unsure: []string{"n3"}}, false},
		{0, api.Writers{}, true},
	}
	var watch drainWatch
	for i, step := range steps {
		now = now.Add(step.after)
		if got := watch.isSafe(step.w, now); got != step.want {
			t.Errorf("step %d: %v, want %v", i, got, step.want)
		}
	}
}

// TestDrainWaitNamesTopics promises that a script that passes --yes gets a warning and exit code 0, but never reads
// "safe to restart", while producers fail.
func TestDrainWaitNamesTopics(t *testing.T) {
	p := servePeer(t, "")
	p.effect = api.DrainEffect{Unwritable: strings.Split("abcdefghijkl", ""), Static: []string{"s"}}
	got := runProgram(t, "broker", "drain", "b", "--wait", "--yes")
	for _, part := range []string{"cannot send to 12 topics: a, b, c, d, e, f, g, h, i, j and 2 more", "ignore the drain for 1 static topic"} {
		if got.code != cliutil.ExitDone || !strings.Contains(got.stderr, part) || !strings.Contains(got.stdout, part) || strings.Contains(got.stdout, "safe") {
			t.Errorf("want %q: %+v", part, got)
		}
	}
	if got := runProgram(t, "broker", "drain", "b", "--dry-run"); !strings.Contains(got.stdout, "j, k, l\n") || p.drains.Load() != 1 {
		t.Errorf("--dry-run: %d drains, %+v", p.drains.Load(), got)
	}
}

// TestSafeToRestartExcludesProxies promises that "safe to restart" says which clients it does not cover, and how to check them.
func TestSafeToRestartExcludesProxies(t *testing.T) {
	var out strings.Builder
	(&drainedBroker{Broker: "b", Clients: 2, Seconds: 33}).printWaited(&out, nil)
	verdict, advice, _ := strings.Cut(out.String(), "\n")
	if want := "safe to restart b: 2 of 2 clients updated in 33 s (not counting clients behind a proxy)"; verdict != want {
		t.Errorf("%q, want %q", verdict, want)
	}
	if !strings.Contains(advice, "commitLogMaxOffset") {
		t.Errorf("no advice for proxies: %q", advice)
	}
}

func TestDrainEndsDuringTheWait(t *testing.T) {
	servePeer(t, "")
	if got := runProgram(t, "broker", "drain", "undrained", "--wait"); got.code != cliutil.ExitFailed || got.stdout != "" || !strings.Contains(got.stderr, "is no longer drained") {
		t.Errorf("%+v", got)
	}
}

func TestMovingKeysAcceptsNoOutage(t *testing.T) {
	p := servePeer(t, "")
	p.moves = map[api.Operation]api.KeyMoves{{Action: api.ActionDrain, Name: "b"}: {Ordered: []string{"ledger"}}}
	if got := runProgram(t, "broker", "drain", "b"); !strings.Contains(got.stderr, "with --move-keys") {
		t.Errorf("the refusal does not name the narrower flag: %+v", got)
	}
	if got := runProgram(t, "broker", "drain", "b", "--move-keys"); got.code != cliutil.ExitDone {
		t.Errorf("only keys move: %+v", got)
	}
	p.effect = api.DrainEffect{Unwritable: []string{"ledger"}}
	if got := runProgram(t, "broker", "drain", "b", "--move-keys"); got.code != cliutil.ExitFailed {
		t.Errorf("the last broker: %+v", got)
	}
	if drains := p.drains.Load(); drains != 1 {
		t.Errorf("%d drains, want 1", drains)
	}
}
