package main

import (
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
)

func TestUnknownCallAdvisesAnUpgrade(t *testing.T) {
	p := servePeer(t, "")
	p.previewErr = &api.Error{Kind: api.KindNotFound, Message: api.NoSuchCall}
	got := runProgram(t, "broker", "wipe-write", "b", "--dry-run")
	got.oneLine(t, cliutil.ExitFailed, "older than this CLI")
	if strings.Contains(got.stderr, "broker list") {
		t.Errorf("the error doubts the name: %s", got.stderr)
	}
}
