package main

import (
	"strings"
	"testing"

	"namesrv/cmd/namesrv/internal/kit"
)

func TestApplyAsksBeforeItCutsOffClients(t *testing.T) {
	servePeer(t, "")
	const noReaders = "allow: [{role: broker, from: 10.0.4.0/24}]"
	for _, tc := range []struct {
		policy, flags, typed string
		code                 int
	}{
		{noReaders, "", "", kit.ExitFailed},
		{noReaders, "--force", "n", kit.ExitFailed},
		{noReaders, "", "y", kit.ExitDone},
		{noReaders, "--yes", "n", kit.ExitDone},
		{"mode: report\n" + noReaders, "", "n", kit.ExitDone},
		{fakePolicy, "", "n", kit.ExitDone},
		{"views: {}", "", "n", kit.ExitDone},
	} {
		terminal := terminalWith(t, tc.typed)
		args := append([]string{"namesrv", "access", "apply", writeFile(t, tc.policy)}, strings.Fields(tc.flags)...)
		if code := run(t.Context(), args, terminal, terminal, terminal); code != tc.code {
			t.Errorf("%+v: exit code %d", tc, code)
		}
	}
}
