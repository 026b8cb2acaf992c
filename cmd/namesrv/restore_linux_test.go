package main

import (
	"context"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/kit"
)

func TestRestoreAsksAtATerminal(t *testing.T) {
	file := writeFile(t, string(tablesOf(t)))
	for _, tc := range []struct {
		typed, flags string
		restores     bool
	}{{"y", "", true}, {"", "", false}, {"n", "--yes", true}, {"n", "-o json", true}, {"y", "--dry-run --yes", false}} {
		p, terminal := servePeer(t, ""), terminalWith(t, tc.typed)
		p.uuid, p.snapshot = "u-1", tablesOf(t)
		code := run(t.Context(), append([]string{"namesrv", "snapshot", "restore", file}, strings.Fields(tc.flags)...), terminal, terminal, terminal)
		if (p.restored != nil) != tc.restores || (code == kit.ExitFailed) != (tc.typed == "") {
			t.Errorf("%+v: exit code %d, %d bytes restored", tc, code, len(p.restored))
		}
	}
}

func TestCtrlCEndsAQuestion(t *testing.T) {
	terminal := terminalWith(t, "")
	if _, err := terminal.Read(make([]byte, 1)); err != nil { // now nothing is typed
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := kit.Confirm(&cli.Context{Context: ctx, App: &cli.App{Reader: terminal, Writer: terminal, ErrWriter: terminal}}, "Really?"); err == nil {
		t.Error("Ctrl+C counts as yes")
	}
}
