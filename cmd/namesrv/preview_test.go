package main

import (
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
)

func TestCommandsNameOrderedTopics(t *testing.T) {
	p := servePeer(t, "")
	for line, op := range map[string]api.Operation{
		"broker drain b":                      {Action: api.ActionDrain, Name: "b"},
		"broker drain b --dry-run":            {Action: api.ActionDrain, Name: "b"},
		"broker undrain b":                    {Action: api.ActionUndrain, Name: "b"},
		"broker wipe-write b":                 {Action: api.ActionWipeWrite, Name: "b"},
		"broker add-write b":                  {Action: api.ActionAddWrite, Name: "b"},
		"broker evict h:1 --broker b":         {Action: api.ActionEvict, Name: "h:1", Value: "b"},
		"topic restore b --perm 6":            {Action: api.ActionRestoreTopics, Name: "b", Value: "6"},
		"topic restore b --dry-run":           {Action: api.ActionRestoreTopics, Name: "b"},
		"topic restore b --forget":            {Action: api.ActionForgetTopics, Name: "b"},
		"topic delete T --cluster C":          {Action: api.ActionDeleteTopic, Name: "T", Value: "C"},
		"kv put ORDER_TOPIC_CONFIG T a:4;b:4": {Action: api.ActionSetOrder, Name: "T", Value: "a:4;b:4"},
		"kv delete ORDER_TOPIC_CONFIG T":      {Action: api.ActionSetOrder, Name: "T"},
		"config set orderMessageEnable=true":  {Action: api.ActionEnableOrder, Value: "true"},
	} {
		p.moves, p.outage = nil, api.Preview{}
		quiet := runProgram(t, strings.Fields(line)...)
		// refuses checks that the command changes nothing with one flag, and advises another.
		refuses := func(given, advised string) {
			t.Helper()
			got := runProgram(t, strings.Fields(line+" "+given)...)
			isRefused := got.code == cliutil.ExitFailed && got.stdout == "" && strings.Contains(got.stderr, "with "+advised)
			if !isRefused && !strings.HasSuffix(line, "--dry-run") {
				t.Errorf("%s %s: %+v", line, given, got)
			}
		}
		p.moves = map[api.Operation]api.KeyMoves{op: {Ordered: []string{"ledger"}}}
		refuses("", "--move-keys")
		for _, flag := range []string{"--move-keys", "--yes"} {
			got := runProgram(t, strings.Fields(line+" "+flag)...)
			isDone := got.code == cliutil.ExitDone && got.stdout == quiet.stdout
			if quiet.stderr != "" || !isDone || !strings.Contains(got.stderr, "ledger") {
				t.Errorf("%s %s: %+v; without ordered topics: %+v", line, flag, got, quiet)
			}
		}
		p.outage.PartlyWritable = []string{"orders"}
		refuses("--move-keys", "--yes")
	}
}

func TestMovingKeysNeedsAPreview(t *testing.T) {
	p := servePeer(t, "")
	p.previewErr = &api.Error{Kind: api.KindInternal, Message: "broken"}
	runProgram(t, "broker", "wipe-write", "b", "--move-keys").oneLine(t, cliutil.ExitFailed, "nothing was changed", "broken")
	if got := runProgram(t, "broker", "wipe-write", "b"); got.code != cliutil.ExitDone || !strings.Contains(got.stderr, "failed to check") {
		t.Errorf("without the flag: %+v", got)
	}
}

func TestManyOrderedTopicsAreNotOneLine(t *testing.T) {
	p := servePeer(t, "")
	moves := api.KeyMoves{Ordered: strings.Fields("a b c d e f g h i j k l")}
	p.moves = map[api.Operation]api.KeyMoves{{Action: api.ActionDrain, Name: "b"}: moves}
	for flag, want := range map[string]string{"--yes": "j and 2 more (--dry-run lists", "--dry-run": "\n  k\n  l\n"} {
		if got := runProgram(t, "broker", "drain", "b", flag); !strings.Contains(got.stderr, want) {
			t.Errorf("%s: %+v", flag, got)
		}
	}
}
