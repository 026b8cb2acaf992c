package main

import (
	"strings"
	"testing"

	"namesrv/cmd/namesrv/internal/cliutil"
)

func TestApplyAsksBeforeItCutsOffClients(t *testing.T) {
	servePeer(t, "")
	const noReaders = "allow: [{role: broker, from: 10.0.4.0/24}]"
	for _, tc := range []struct {
		policy, flags, typed string
		code                 int
	}{
		{noReaders, "", "", cliutil.ExitFailed},
		{noReaders, "--force", "n", cliutil.ExitFailed},
		{noReaders, "", "y", cliutil.ExitDone},
		{noReaders, "--yes", "n", cliutil.ExitDone},
		{"mode: report\n" + noReaders, "", "n", cliutil.ExitDone},
		{fakePolicy, "", "n", cliutil.ExitDone},
		{"views: {}", "", "n", cliutil.ExitDone},
	} {
		terminal := terminalWith(t, tc.typed)
		args := append([]string{"namesrv", "access", "apply", writeFile(t, tc.policy)}, strings.Fields(tc.flags)...)
		if code := run(t.Context(), args, terminal, terminal, terminal); code != tc.code {
			t.Errorf("%+v: exit code %d", tc, code)
		}
	}
}
