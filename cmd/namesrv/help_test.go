package main

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/cmd/namesrv/internal/serve"
)

// everyCommand calls a function for each command of the program, including hidden ones. The function gets the command
// and the words that name it, such as "kv" and "get".
func everyCommand(visit func(command *cli.Command, path []string)) {
	var walk func(commands []*cli.Command, path []string)
	walk = func(commands []*cli.Command, path []string) {
		for _, command := range commands {
			path := append(slices.Clone(path), command.Name)
			visit(command, path)
			walk(command.Subcommands, path)
		}
	}
	walk(newApp(nil, nil, nil).Commands, nil)
}

func TestEveryHelpTextIsComplete(t *testing.T) {
	everyCommand(func(command *cli.Command, path []string) {
		t.Run(strings.Join(path, " "), func(t *testing.T) {
			got := runProgram(t, append(path, "--help")...)
			if got.code != cliutil.ExitDone || got.stderr != "" {
				t.Errorf("exit code %d, stderr %q", got.code, got.stderr)
			}
			if command.Usage == "" || strings.Contains(command.Usage, "\n") || strings.HasSuffix(command.Usage, ".") {
				t.Errorf("its usage is not one line without a full stop: %q", command.Usage)
			}
			_, examples := splitExamples(command.Description)
			if !strings.Contains(examples, "namesrv "+strings.Join(path, " ")) || !strings.Contains(got.stdout, "Example") {
				t.Errorf("no example of it:\n%s", got.stdout)
			}
			checkWidth(t, got.stdout)
			for _, flag := range command.Flags {
				checkFlag(t, flag)
			}
		})
	})
	checkWidth(t, runProgram(t).stdout)
	if got := runProgram(t); got.code != cliutil.ExitDone || !strings.Contains(got.stdout, "namesrv server") || !strings.Contains(got.stdout, "Exit codes:") {
		t.Errorf("without arguments: %+v", got)
	}
}

// checkFlag checks the description of a flag in the help text. If the flag takes a value, a word in backquotes must say
// what the value is, such as FILE. If the value is a duration, there must be an example with a unit.
func checkFlag(t *testing.T, flag cli.Flag) {
	t.Helper()
	documented, ok := flag.(cli.DocGenerationFlag)
	if !ok || documented.GetUsage() == "" {
		t.Errorf("%v is not described", flag.Names())
		return
	}
	placeholder, usage := splitUsage(documented.GetUsage())
	if documented.TakesValue() && placeholder == "VALUE" {
		t.Errorf("%v: no word in backquotes says what its value is: %s", flag.Names(), usage)
	}
	if _, duration := flag.(*cli.DurationFlag); duration && !strings.Contains(usage, "as in ") {
		t.Errorf("%v: its usage shows no duration with its unit: %s", flag.Names(), usage)
	}
}

// TestOnlyCommonFlagsHaveVariables promises that no environment variable sets a flag such as --force, --replace or
// --yes. A variable that somebody set for one command would affect others.
func TestOnlyCommonFlagsHaveVariables(t *testing.T) {
	common := []string{cliutil.FlagAdmin, cliutil.FlagAdminCA, cliutil.FlagTokenFile, cliutil.FlagTimeout, cliutil.FlagOutput}
	more := map[string][]string{
		"recover":               {flagDataDir, flagPeerAdvertise},
		"cluster import-secret": {flagSecretFile},
		"client check":          {flagNameServers, serve.FlagKeysFile},
		"access import-keys":    {serve.FlagKeysFile},
		"broker add":            {serve.FlagKeysFile},
		"broker retire":         {serve.FlagKeysFile},
	}
	everyCommand(func(command *cli.Command, path []string) {
		if command.Name == cliutil.ServerName {
			return
		}
		for _, flag := range command.Flags {
			documented, ok := flag.(cli.DocGenerationFlag)
			name := flag.Names()[0]
			allowed := slices.Contains(common, name) || slices.Contains(more[strings.Join(path, " ")], name)
			if ok && len(documented.GetEnvVars()) > 0 != allowed {
				t.Errorf("%s --%s has the variables %v", strings.Join(path, " "), name, documented.GetEnvVars())
			}
		}
	})
}

func checkWidth(t *testing.T, help string) {
	t.Helper()
	for line := range strings.SplitSeq(help, "\n") {
		if utf8.RuneCountInString(line) > 100 {
			t.Errorf("line is longer than 100 columns: %s", line)
		}
	}
}

func TestServerFlagsAreGrouped(t *testing.T) {
	help := runProgram(t, "server", "--help").stdout
	_, cluster, _ := strings.Cut(help, "\nCLUSTER OPTIONS:\n")
	cluster, _, _ = strings.Cut(cluster, "\n\n")
	if !strings.Contains(cluster, "   --bootstrap-expect N\n") || strings.Contains(cluster, "--log-level") {
		t.Errorf("got:\n%s", help)
	}
	for _, flag := range newApp(nil, nil, nil).Command(cliutil.ServerName).VisibleFlags() {
		if !strings.Contains(help, "-"+flag.Names()[0]) {
			t.Errorf("%s is in no group", flag.Names()[0])
		}
	}
}

func TestMistakesGetASuggestion(t *testing.T) {
	for typed, meant := range map[string]string{
		"server --boostrap-expect 3":  "--bootstrap-expect",
		"server --data x":             "--data-dir",
		"server --initial-cluster x":  "--join",
		"status --endpoints x":        "--admin",
		"member list":                 "namesrv cluster members",
		"member add n4":               "namesrv cluster join",
		"operator raft list-peers":    "namesrv cluster members",
		"operator raft remove-peer x": "namesrv cluster remove",
		"cluster list":                "namesrv cluster members",
		"help member remove":          "namesrv cluster remove",
		"cluster membres":             "members",
	} {
		got := runProgram(t, strings.Fields(typed)...)
		if got.code == cliutil.ExitDone || !strings.Contains(got.stderr, cliutil.DidYouMean(meant)) {
			t.Errorf("%s: want %q in %+v", typed, meant, got)
		}
	}
}
