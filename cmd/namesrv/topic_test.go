package main

import (
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
)

func TestTopicListTypes(t *testing.T) {
	servePeer(t, "")
	if got := runProgram(t, "topic", "list", "--types"); got.stdout != "TOPIC   TYPE  ORDERED\nTopicA  FIFO  no\n" {
		t.Errorf("%+v", got)
	}
}

func TestTopicRestoreOptions(t *testing.T) {
	p := servePeer(t, "")
	p.lost = 1
	p.plan = api.RestorePlan{Topics: []api.PlannedTopic{{Name: "T", Type: api.Unknown, Perm: 4}}, Static: []string{"S"}}
	got := runProgram(t, "topic", "restore", "b", "--dry-run")
	for _, want := range []string{"1 topic will be read-only", "NORMAL: T", "restored: S", "would create 1 topic"} {
		if !strings.Contains(got.stderr+got.stdout, want) {
			t.Errorf("want %q: %+v", want, got)
		}
	}
	for _, flags := range []string{"--perm 0", "--perm rw", "--forget --dry-run", "--forget --perm 6",
		"--type FIFA", "--type unknown", "--forget --type FIFO", "--group billing", "--forget --group T@a"} {
		if got := runProgram(t, strings.Fields("topic restore b "+flags)...); got.code != cliutil.ExitUsage || p.lost != 1 {
			t.Errorf("%s: %d left, %+v", flags, p.lost, got)
		}
	}
	if got := runProgram(t, "topic", "restore", "b", "--perm", "6"); p.options.Perm != 6 || p.lost != 0 {
		t.Errorf("permission %d, %d left, %+v", p.options.Perm, p.lost, got)
	}
}

func TestTopicRestoreOfUnknownType(t *testing.T) {
	p := servePeer(t, "")
	p.lost, p.plan.UnknownType = 1, []string{"U"}
	restore := api.Operation{Action: api.ActionRestoreTopics, Name: "b"}
	p.moves = map[api.Operation]api.KeyMoves{restore: {Ordered: []string{"U"}}} // a skipped topic keeps its keys
	if got := runProgram(t, "topic", "restore", "b", "--dry-run"); got.code != cliutil.ExitDone || !strings.Contains(got.stderr, "--type): U") {
		t.Errorf("--dry-run: %+v", got)
	}
	got := runProgram(t, "topic", "restore", "b")
	if got.code != cliutil.ExitFailed || got.stdout != "created 1 topic on b\n" || !strings.Contains(got.stderr, "--type NORMAL") {
		t.Errorf("without --type: %+v", got)
	}

	p.plan.UnknownType = nil
	p.moves = map[api.Operation]api.KeyMoves{restore: {Unknown: []string{"U"}}}
	if got := runProgram(t, "topic", "restore", "b", "--type", "FIFO"); got.code != cliutil.ExitFailed || !strings.Contains(got.stderr, "--move-keys") {
		t.Errorf("the keys of a FIFO topic move: %+v", got)
	}
	for flags, want := range map[string]api.RestoreTopicsOptions{
		"--type delay":            {Type: "DELAY"},
		"--type FIFO --perm 6":    {Type: "FIFO", Perm: 6},
		"--group T@a --group U@b": {Groups: "T@a,U@b"},
	} {
		got := runProgram(t, strings.Fields("topic restore b "+flags)...)
		if got.code != cliutil.ExitDone || p.options != want {
			t.Errorf("%s: sent %+v, %+v", flags, p.options, got)
		}
	}
}

func TestTopicRestoreNamesRefusals(t *testing.T) {
	p := servePeer(t, "")
	p.lost = 5
	got := runProgram(t, "topic", "restore", "refusing")
	for _, want := range []string{"created 2 topics", "t4", "not allowed", "1 consumer group: billing", "lack a right",
		"namesrv topic restore --group TOPIC@GROUP refusing", "1 creation failed"} {
		if got.code != cliutil.ExitFailed || !strings.Contains(got.stdout+got.stderr, want) {
			t.Errorf("want %q: %+v", want, got)
		}
	}
}

func TestTopicListHidesSystemTopics(t *testing.T) {
	p := servePeer(t, "")
	p.system = []string{"TopicA"}
	for _, flags := range []string{"--hide-system", "--unused 30m"} {
		got := runProgram(t, strings.Fields("topic list "+flags)...)
		if got.code != cliutil.ExitDone || strings.Contains(got.stdout, "TopicA") {
			t.Errorf("%s: %+v", flags, got)
		}
	}
}
