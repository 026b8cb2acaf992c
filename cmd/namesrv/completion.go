package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/cmd/namesrv/internal/serve"
)

// suggestName is the hidden command that the shell completion scripts call. The cli library has its
// own completion, but its scripts let the shell evaluate the typed text, including command
// substitutions, and they cannot complete values of flags.
const suggestName = "__complete"

const bashCompletion = `# bash completion of namesrv; in ~/.bashrc: eval "$(namesrv completion bash)"
_namesrv() {
  local cur=${COMP_WORDS[COMP_CWORD]} word
  [[ $cur != "=" ]] || cur=
  COMPREPLY=()
  while IFS= read -r word; do
    COMPREPLY+=("$word")
  done < <(compgen -W "$("$1" ` + suggestName + ` -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)" -- "$cur")
}
complete -o bashdefault -o default -F _namesrv namesrv
`

const zshCompletion = `#compdef namesrv
# zsh completion of namesrv; in ~/.zshrc, after compinit: source <(namesrv completion zsh)
_namesrv() {
  local -a found
  found=("${(@f)$("$words[1]" ` + suggestName + ` -- "${(@)words[2,CURRENT]}" 2>/dev/null)}")
  if [[ -n "$found[1]" ]]; then compadd -a found; else _files; fi
}
compdef _namesrv namesrv
`

const fishCompletion = `# fish completion of namesrv: namesrv completion fish > ~/.config/fish/completions/namesrv.fish
complete -c namesrv -a '(set -l typed (commandline -opc); $typed[1] ` + suggestName + ` -- $typed[2..] (commandline -ct) 2>/dev/null)'
`

func completionCommand() *cli.Command {
	return &cli.Command{
		Name:  "completion",
		Usage: "generate a shell completion script",
		Description: "The script completes commands and flags. File names and other arguments are left to the shell's\n" +
			"default completion.\n\n" +
			"Examples:\n" +
			"  eval \"$(namesrv completion bash)\"\n" +
			"  namesrv completion fish > ~/.config/fish/completions/namesrv.fish",
		Subcommands: []*cli.Command{
			shellCommand("bash", bashCompletion, "eval \"$(namesrv completion bash)\""),
			shellCommand("zsh", zshCompletion, "source <(namesrv completion zsh)"),
			shellCommand("fish", fishCompletion, "namesrv completion fish > ~/.config/fish/completions/namesrv.fish"),
		},
	}
}

func shellCommand(shell, script, example string) *cli.Command {
	return &cli.Command{
		Name: shell, Usage: "generate the completion script for " + shell, Description: "Example:\n  " + example,
		Action: func(c *cli.Context) error {
			_, err := io.WriteString(c.App.Writer, script)
			return err
		},
	}
}

// suggestCommand returns the hidden command for shell completion. It prints the possible
// completions of its last argument, one per line. The other arguments are the words that the user
// typed before.
func suggestCommand() *cli.Command {
	return &cli.Command{
		Name: suggestName, Hidden: true, Usage: "print completions for the last word of a command line",
		ArgsUsage:   "-- WORD...",
		Description: "Example:\n  namesrv " + suggestName + " -- kv ge",
		Action: func(c *cli.Context) error {
			for _, found := range suggest(c.App.Commands, c.Args().Slice()) {
				fmt.Fprintln(c.App.Writer, found)
			}
			return nil
		},
	}
}

// suggest returns the possible completions of the last word of a command line.
func suggest(commands []*cli.Command, words []string) []string {
	if len(words) == 0 {
		return nil
	}
	before, word := splitAtEquals(words)
	command, _, _, arguments := cliutil.Find(commands, append([]string{"namesrv"}, before...))
	var found []string
	switch flag := pendingFlag(command, before); {
	case flag != nil:
		found = flagValues(flag)
	case strings.HasPrefix(word, "-") && command != nil:
		found = unusedFlags(command, before)
	case command == nil && len(arguments) == 0:
		found = cliutil.NamesOf(commands)
	case command != nil && len(arguments) == 0:
		found = cliutil.NamesOf(command.Subcommands)
	}
	return slices.DeleteFunc(found, func(s string) bool { return !strings.HasPrefix(s, word) })
}

// splitAtEquals separates the last word of a command line from the words before it. Bash splits
// --flag=value into the three words --flag, = and value. The function drops the "=", so that the
// value follows the flag.
func splitAtEquals(words []string) (before []string, word string) {
	last := len(words) - 1
	word = words[last]
	if word == "=" {
		word = ""
	}
	return slices.DeleteFunc(slices.Clone(words[:last]), func(w string) bool { return w == "=" }), word
}

// pendingFlag returns the flag at the end of the typed words if it still needs a value. Otherwise it returns nil.
func pendingFlag(command *cli.Command, before []string) cli.Flag {
	if command == nil || len(before) == 0 {
		return nil
	}
	flag, inline := cliutil.FlagOf(command, before[len(before)-1])
	if flag == nil || inline || !cliutil.TakesValue(flag) {
		return nil
	}
	return flag
}

// flagValues returns the values that a flag accepts, or nil if the shell should suggest file names.
func flagValues(flag cli.Flag) []string {
	name := flag.Names()[0]
	if name == cliutil.FlagOutput {
		return []string{cliutil.OutputTable, cliutil.OutputJSON}
	}
	return serve.Choices(name)
}

// unusedFlags returns the flags of a command that the typed words do not contain yet.
func unusedFlags(command *cli.Command, before []string) []string {
	var found []string
	for _, flag := range append(slices.Clone(command.Flags), cli.HelpFlag) {
		used := slices.ContainsFunc(before, func(w string) bool {
			given, _ := cliutil.FlagOf(command, w)
			return given == flag && !repeatable(flag)
		})
		if documented, ok := flag.(cli.VisibleFlag); !used && (!ok || documented.IsVisible()) {
			found = append(found, withDashes(flag.Names()[0]))
		}
	}
	return found
}

func repeatable(flag cli.Flag) bool {
	switch flag.(type) {
	case *cli.StringSliceFlag, *cli.GenericFlag:
		return !cliutil.IsDuration(flag)
	}
	return false
}

// withDashes returns a flag's name with one or two hyphens in front.
func withDashes(name string) string {
	if len(name) == 1 {
		return "-" + name
	}
	return "--" + name
}
