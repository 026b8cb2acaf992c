package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/urfave/cli/v2"
	"go.uber.org/goleak"

	"namesrv/cmd/namesrv/internal/cliutil"
)

func TestMain(m *testing.M) {
	testscript.Main(topLevel{m}, map[string]func(){"namesrv": main})
}

// topLevel runs the tests of this package. Some tests start the test binary again under the name "namesrv". In such a
// process, testscript.Main runs the program namesrv instead of topLevel.
type topLevel struct{ m *testing.M }

// Run runs the tests and then checks for leaked goroutines.
func (t topLevel) Run() int {
	// Remove the environment variables that set flags of commands. The user who runs the tests may have set them.
	for _, entry := range os.Environ() {
		name, _, _ := strings.Cut(entry, "=")
		if strings.HasPrefix(name, "ROCKETMQ_") || strings.HasPrefix(name, "NAMESRV_") {
			_ = os.Unsetenv(name)
		}
	}
	// The default data directory is in the home directory, where the user may have run a server.
	home, err := os.MkdirTemp("", "namesrv-home")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer func() { _ = os.RemoveAll(home) }()
	_ = os.Setenv("HOME", home)
	_ = os.Setenv("USERPROFILE", home) // Windows
	// With the race detector, each program that a test starts would sleep for a second before it exits.
	_ = os.Setenv("GORACE", "atexit_sleep_ms=0 "+os.Getenv("GORACE"))
	code := t.m.Run()
	if code == 0 {
		// Report goroutines that are still running, except those that wait for a response of the Raft library. Some of
		// them never get a response, because Raft has stopped.
		if err := goleak.Find(goleak.IgnoreTopFunction("github.com/hashicorp/raft.(*deferError).Error")); err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
	}
	return code
}

// result contains the exit code and the output of one run of the program.
type result struct {
	code           int
	stdout, stderr string
}

func runProgram(t *testing.T, args ...string) result {
	t.Helper()
	var stdout, stderr bytes.Buffer
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // ends a server that should have refused to start
	defer cancel()
	code := run(ctx, append([]string{"namesrv"}, args...), strings.NewReader(""), &stdout, &stderr)
	return result{code, stdout.String(), stderr.String()}
}

// failer contains the methods of testing.T that result.oneLine uses. The test scripts have no testing.T and pass a
// scriptT instead.
type failer interface {
	Helper()
	Errorf(format string, args ...any)
}

// oneLine checks that the program failed with the given exit code and printed a single line on standard error, which
// must contain all given texts.
func (r result) oneLine(t failer, code int, parts ...string) {
	t.Helper()
	if r.code != code {
		t.Errorf("exit code %d, want %d", r.code, code)
	}
	if r.stdout != "" || strings.Count(r.stderr, "\n") != 1 || !strings.HasPrefix(r.stderr, "namesrv: ") {
		t.Errorf("not one line on standard error: stdout %q, stderr %q", r.stdout, r.stderr)
	}
	for _, part := range parts {
		if !strings.Contains(r.stderr, part) {
			t.Errorf("stderr %q lacks %q", r.stderr, part)
		}
	}
}

// TestSignals promises that a server is not killed after the first signal, however long it takes to stop, and that
// other commands are killed after a moment.
func TestSignals(t *testing.T) {
	tests := []struct {
		name  string
		args  string
		again bool // send a second signal
		kills bool
	}{
		{"a command", "kv import file", false, true},
		{"a command, twice", "kv import file", true, true},
		{"a server", "server -p", false, false},
		{"a server behind other things", "-- server -p", false, false},
		{"a server, twice", "server", true, true},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				signals := make(chan os.Signal)
				var stopped, killed atomic.Bool
				go watchSignals(signals, stopTimeout(strings.Fields("namesrv "+tc.args)), func() { stopped.Store(true) }, func() { killed.Store(true) })
				signals <- os.Interrupt
				synctest.Wait()
				if !stopped.Load() || killed.Load() {
					t.Errorf("after the first signal: stopped %v, killed %v", stopped.Load(), killed.Load())
				}
				if tc.again {
					signals <- os.Interrupt
				} else {
					time.Sleep(time.Hour) // sleeping advances the simulated clock of synctest
				}
				synctest.Wait()
				if killed.Load() != tc.kills {
					t.Errorf("killed %v, want %v", killed.Load(), tc.kills)
				}
				if !tc.kills {
					signals <- os.Interrupt // another signal ends the goroutine of watchSignals
				}
			})
		})
	}
}

func TestUsageErrors(t *testing.T) {
	tests := []struct {
		name  string
		args  []string
		code  int
		parts []string
	}{
		{"unknown command", []string{"serve"}, cliutil.ExitUsage, []string{`unknown command "serve"`, "did you mean", "namesrv --help"}},
		{"unknown subcommand", []string{"kv", "gett"}, cliutil.ExitUsage, []string{`"gett"`, `did you mean "get"`, "namesrv kv --help"}},
		{"the stock server's command line", []string{"-c", "file"}, cliutil.ExitUsage, []string{"unknown flag -c", `"namesrv server"`}},
		{"unknown flag", []string{"kv", "get", "NS", "KEY", "--bogus"}, cliutil.ExitUsage, []string{"unknown flag --bogus", "namesrv kv get --help"}},
		{"missing argument", []string{"kv", "get", "NS"}, cliutil.ExitUsage, []string{"KEY is missing"}},
		{"empty argument", []string{"kv", "get", "", "KEY"}, cliutil.ExitUsage, []string{"NAMESPACE is empty"}},
		{"too many arguments", []string{"topic", "list", "x"}, cliutil.ExitUsage, []string{`unexpected argument "x"`}},
		{"bad format", []string{"topic", "list", "-o", "yaml"}, cliutil.ExitUsage, []string{`"yaml"`, "table or json"}},
		{"bad format of version", []string{"version", "-o", "yaml"}, cliutil.ExitUsage, []string{`"yaml"`}},
		{"bad timeout", []string{"topic", "list", "--timeout", "soon"}, cliutil.ExitUsage, []string{`--timeout "soon": it is not a duration`, "10s"}},
		{"a timeout without its unit", []string{"topic", "list", "--timeout", "5"}, cliutil.ExitUsage, []string{`--timeout "5": use a unit, as in 5s`}},
		{"a timeout without its unit", []string{"cluster", "join", "n4", "ns4:9875", "--vote-timeout", "30"}, cliutil.ExitUsage, []string{`--vote-timeout "30": use a unit, as in 30s`}},
		{"no URL", []string{"topic", "list", "--admin", ""}, cliutil.ExitUsage, []string{`--admin: invalid URL ""`, "http://HOST:PORT"}},
		{"a host that is none", []string{"topic", "list", "--admin", "a?b"}, cliutil.ExitUsage, []string{`--admin: invalid URL "a?b"`}},
		{"no time at all", []string{"topic", "list", "--timeout", "0s"}, cliutil.ExitUsage, []string{"--timeout"}},
		{"bad URL", []string{"topic", "list", "--admin", "ftp://x"}, cliutil.ExitUsage, []string{"--admin", "http://HOST:PORT"}},
		{"no token file", []string{"topic", "list", "--token-file", "/nonexistent"}, cliutil.ExitUsage, []string{"--token-file", "/nonexistent"}},
		{"healthcheck", []string{"healthcheck", "--admin", "ftp://x"}, cliutil.ExitUsage, []string{"--admin"}},
		{"argument of the server", []string{"server", "now"}, cliutil.ExitFailed, []string{`unexpected argument "now"`}},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) { runProgram(t, tc.args...).oneLine(t, tc.code, tc.parts...) })
	}
}

func TestVariableWithoutItsUnit(t *testing.T) {
	t.Setenv("NAMESRV_TIMEOUT", "5")
	runProgram(t, "topic", "list").oneLine(t, cliutil.ExitUsage, `--timeout "5"`, `"NAMESRV_TIMEOUT"`, "use a unit, as in 5s")
}

func TestServerShowsItsUsage(t *testing.T) {
	got := runProgram(t, "server", "--bogus")
	if got.code != cliutil.ExitFailed || got.stdout != "" {
		t.Errorf("exit code %d, stdout %q", got.code, got.stdout)
	}
	for _, part := range []string{"unknown flag --bogus", "--bootstrap-expect", "$NAMESRV_DATA_DIR"} {
		if !strings.Contains(got.stderr, part) {
			t.Errorf("stderr lacks %q", part)
		}
	}
}

// TestVersion promises that a release shows the version, commit and date that its build has set.
func TestVersion(t *testing.T) {
	t.Cleanup(func() { version, commit, date = "", "", "" })
	version, commit, date = "1.2.3", "0123456789abcdef", "2026-01-02T03:04:05Z"
	build := runtime.Version() + ", " + runtime.GOOS + "/" + runtime.GOARCH
	want := "namesrv 1.2.3 (commit 0123456789abcdef, 2026-01-02T03:04:05Z, " + build + ")\n"
	if got := runProgram(t, "version"); got.code != cliutil.ExitDone || got.stdout != want {
		t.Errorf("version: %+v, want %s", got, want)
	}
	got := runProgram(t, "version", "-o", "json")
	for _, field := range []string{`"version": "1.2.3"`, `"commit": "0123456789abcdef"`, `"date": "2026-01-02T03:04:05Z"`} {
		if !strings.Contains(got.stdout, field) {
			t.Errorf("version -o json lacks %s: %+v", field, got)
		}
	}
}

// TestFlagsHaveOneMeaning promises that flags with the same name take a value in all commands or in none. Otherwise, if
// a flag stands in front of the command's name, the program could not know whether the next word is the value of the
// flag.
func TestFlagsHaveOneMeaning(t *testing.T) {
	takes := map[string]bool{}
	var check func(commands []*cli.Command)
	check = func(commands []*cli.Command) {
		for _, command := range commands {
			for _, flag := range command.Flags {
				for _, name := range flag.Names() {
					if before, known := takes[name]; known && before != cliutil.TakesValue(flag) {
						t.Errorf("%s of %s: takes a value: %v, but not in another command", name, command.Name, cliutil.TakesValue(flag))
					}
					takes[name] = cliutil.TakesValue(flag)
				}
			}
			check(command.Subcommands)
		}
	}
	check(newApp(nil, nil, nil).Commands)
}

func TestArrange(t *testing.T) {
	tests := []struct{ name, given, want string }{
		{"flags move to the front", "kv get NS KEY -o json", "kv get -o json -- NS KEY"},
		{"flags between", "kv get NS --timeout=2s KEY", "kv get --timeout=2s -- NS KEY"},
		{"one hyphen for long names", "kv get NS KEY -output json", "kv get -output json -- NS KEY"},
		{"a negative value", "kv put NS KEY -1", "kv put -- NS KEY -1"},
		{"an unknown flag stays one", "kv put NS KEY --x", "kv put --x -- NS KEY"},
		{"after two hyphens all are arguments", "kv put NS -o json -- KEY -o", "kv put -o json -- NS KEY -o"},
		{"names like commands and flags", "kv get help o", "kv get -- help o"},
		{"a flag without its value", "kv get NS KEY -o", "kv get -o -- NS KEY"},
		{"a switch takes no value", "server -p -c f", "server -p -c f"},
		{"help", "kv get --help", "kv get --help"},
		{"flags in front of the command", "--admin a,b -o=json kv get NS KEY", "kv get --admin a,b -o=json -- NS KEY"},
		{"flags inside the command's name", "kv -o json get NS KEY", "kv get -o json -- NS KEY"},
		{"a switch in front of the command", "--force cluster remove n4", "cluster remove --force -- n4"},
		{"the name of a command as a value", "--admin kv topic list", "topic list --admin kv"},
		{"a group", "kv -h", "kv -h"},
		{"nothing", "", ""},
		{"no command", "x -y", "x -y"},
	}
	commands := newApp(nil, nil, nil).Commands
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			args := append([]string{"namesrv"}, strings.Fields(tc.given)...)
			if got := strings.Join(cliutil.Arrange(commands, args)[1:], " "); got != tc.want {
				t.Errorf("arrange(%s) = %s, want %s", tc.given, got, tc.want)
			}
		})
	}
}
