package cliutil

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// Arrange puts a command line into the order that the cli library expects: first the words that name the command, then
// its flags, then its arguments. People also write "--admin URL kv get NS KEY" and "kv get NS KEY -o json".
func Arrange(commands []*cli.Command, args []string) []string {
	command, name, early, rest := Find(commands, args)
	if command == nil || len(command.Subcommands) > 0 {
		if hasUnknownCommand := len(rest) > 0 && !strings.HasPrefix(rest[0], "-"); hasUnknownCommand {
			return slices.Concat(name, rest) // otherwise, the error would blame a valid flag
		}
		return args
	}
	var flags, positional []string
	for rest = slices.Concat(early, rest); len(rest) > 0; rest = rest[1:] {
		arg := rest[0]
		if arg == "--" {
			positional = append(positional, rest[1:]...)
			break
		}
		flag, inline := FlagOf(command, arg)
		switch {
		case flag != nil:
			flags = append(flags, arg)
			if TakesValue(flag) && !inline && len(rest) > 1 {
				flags = append(flags, rest[1])
				rest = rest[1:]
			}
		case looksLikeFlag(arg, len(positional) > 0):
			flags = append(flags, arg) // an unknown flag: the cli library reports the error
		default:
			positional = append(positional, arg)
		}
	}
	arranged := slices.Concat(name, flags)
	if len(positional) > 0 {
		arranged = append(append(arranged, "--"), positional...)
	}
	return arranged
}

// Find splits a command line into four parts. For "namesrv --admin URL kv get NS KEY", it returns the command "get" of
// "kv", the name "namesrv kv get", the early flags "--admin URL", and the rest "NS KEY". If the command line names no
// command, the first result is nil.
func Find(commands []*cli.Command, args []string) (command *cli.Command, name, early, rest []string) {
	name = args[:min(1, len(args))]
	all := commands
	for i := len(name); i < len(args); i++ {
		if args[i] == "--" && command == nil {
			continue
		}
		if flag, inline := anyFlag(all, args[i]); flag != nil {
			end := i + 1
			if TakesValue(flag) && !inline {
				end = min(i+2, len(args))
			}
			early, i = append(early, args[i:end]...), end-1
			continue
		}
		at := slices.IndexFunc(commands, func(c *cli.Command) bool { return c.HasName(args[i]) })
		if at < 0 {
			return command, name, early, args[i:]
		}
		command, name = commands[at], append(slices.Clip(name), args[i])
		if commands = command.Subcommands; len(commands) == 0 {
			return command, name, early, args[i+1:]
		}
	}
	return command, name, early, nil
}

// anyFlag returns the flag that arg stands for. It is used for flags in front of the command's name, when the command
// is not known yet. It searches all commands and returns the first match, because flags with the same name have the
// same meaning in all commands.
func anyFlag(commands []*cli.Command, arg string) (flag cli.Flag, inline bool) {
	for _, command := range commands {
		if flag, inline = FlagOf(command, arg); flag == nil {
			flag, inline = anyFlag(command.Subcommands, arg)
		}
		if flag != nil {
			return flag, inline
		}
	}
	return nil, false
}

// FlagOf returns the flag that a command line argument names, or nil. The second result reports whether the argument
// also contains the value of the flag, as in --output=json.
func FlagOf(command *cli.Command, arg string) (flag cli.Flag, inline bool) {
	if !strings.HasPrefix(arg, "-") {
		return nil, false
	}
	name, _, inline := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(arg, "-"), "-"), "=")
	for _, flag := range append(slices.Clone(command.Flags), cli.HelpFlag) {
		if slices.Contains(flag.Names(), name) {
			return flag, inline
		}
	}
	return nil, false
}

// TakesValue reports whether a flag is followed by a value.
func TakesValue(flag cli.Flag) bool {
	documented, ok := flag.(cli.DocGenerationFlag)
	return ok && documented.TakesValue()
}

// looksLikeFlag reports whether an argument is probably a flag that does not exist. In "kv put NS KEY -1", the text -1
// is a value, because it follows another argument.
func looksLikeFlag(arg string, afterArgument bool) bool {
	return strings.HasPrefix(arg, "--") || !afterArgument && strings.HasPrefix(arg, "-") && arg != "-"
}
