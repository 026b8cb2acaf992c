package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"
	"golang.org/x/sys/unix"

	"namesrv/cmd/namesrv/internal/cliutil"
)

// terminalWith returns a terminal at which somebody has typed a line.
func terminalWith(t *testing.T, line string) *os.File {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	must(err)
	t.Cleanup(func() { keyboard.Close() })
	must(unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetUint32(int(keyboard.Fd()), unix.TIOCGPTN)
	must(err)
	terminal, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	must(err)
	t.Cleanup(func() { terminal.Close() })
	_, err = keyboard.WriteString(line + "\n")
	must(err)
	return terminal
}

func TestDrainAsksOnlyAtATerminal(t *testing.T) {
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	for _, tc := range []struct {
		name, flags, unwritable string
		streams                 *os.File
		code                    int
		drains                  int32
	}{
		{"yes", "", "T", terminalWith(t, "y"), cliutil.ExitDone, 1},
		{"only Enter", "", "T", terminalWith(t, ""), cliutil.ExitFailed, 0},
		{"--yes", "--yes", "T", terminalWith(t, "n"), cliutil.ExitDone, 1},
		{"no topic suffers", "", "", terminalWith(t, "n"), cliutil.ExitDone, 1},
		{"a script with /dev/null", "", "T", null, cliutil.ExitFailed, 0},
		{"a script with --yes", "--yes", "T", null, cliutil.ExitDone, 1},
		{"a script, and no topic suffers", "", "", null, cliutil.ExitDone, 1},
	} {
		p := servePeer(t, "")
		p.effect.Unwritable = strings.Fields(tc.unwritable)
		code := run(t.Context(), strings.Fields("namesrv broker drain b "+tc.flags), tc.streams, tc.streams, tc.streams)
		if code != tc.code || p.drains.Load() != tc.drains {
			t.Errorf("%s: exit code %d and %d drains, want %d and %d", tc.name, code, p.drains.Load(), tc.code, tc.drains)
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
	if err := cliutil.Confirm(&cli.Context{Context: ctx, App: &cli.App{Reader: terminal, Writer: terminal, ErrWriter: terminal}}, "Really?"); err == nil {
		t.Error("Ctrl+C counts as yes")
	}
}

func TestBackupsAvoidTerminals(t *testing.T) {
	terminal := terminalWith(t, "")
	for _, command := range []string{"save", "inspect", "restore"} {
		var stderr strings.Builder
		code := run(t.Context(), []string{"namesrv", "snapshot", command, "-"}, terminal, terminal, &stderr)
		result{code: code, stderr: stderr.String()}.oneLine(t, cliutil.ExitUsage, "is a terminal")
	}
}
