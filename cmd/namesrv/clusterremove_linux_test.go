package main

import (
	"strings"
	"testing"

	"namesrv/cmd/namesrv/internal/cliutil"
)

func TestRemoveAsksAtATerminal(t *testing.T) {
	for _, tc := range []struct {
		args, response string
		code           int
		removals       int32
	}{
		{"n1", "y", cliutil.ExitDone, 1},
		{"n1", "", cliutil.ExitFailed, 0},
		{"n1 --yes", "n", cliutil.ExitDone, 1},
		{"n2", "n", cliutil.ExitDone, 1},
	} {
		p, terminal := serveDependents(t), terminalWith(t, tc.response)
		code := run(t.Context(), strings.Fields("namesrv cluster remove "+tc.args), terminal, terminal, terminal)
		if code != tc.code || p.removals.Load() != tc.removals {
			t.Errorf("%+v: exit code %d, %d removals", tc, code, p.removals.Load())
		}
	}
}
