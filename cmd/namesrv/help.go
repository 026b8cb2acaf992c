package main

import (
	"slices"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
)

// helpCommand returns the command "help". The help command of the cli library does not list
// subcommands and has other exit codes.
func helpCommand() *cli.Command {
	return &cli.Command{
		Name: "help", Aliases: []string{"h"}, Usage: "show help for a command", ArgsUsage: "[COMMAND...]",
		Description: "Examples:\n  namesrv help cluster\n  namesrv help cluster join",
		Action:      func(c *cli.Context) error { return showHelp(c, c.Args().Slice()) },
	}
}

// showHelp prints the help text of a command, or of the whole program if no command is given.
func showHelp(c *cli.Context, names []string) error {
	if len(names) == 0 {
		return cli.ShowAppHelp(c)
	}
	commands := c.App.Commands
	for i, name := range names {
		at := slices.IndexFunc(commands, func(command *cli.Command) bool { return command.HasName(name) })
		if at < 0 {
			return cliutil.UnknownCommand(c, names, i, commands)
		}
		commands = commands[at].Subcommands
	}
	return c.App.RunContext(c.Context, slices.Concat([]string{c.App.Name}, names, []string{"--help"}))
}
