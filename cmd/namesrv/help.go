package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/kit"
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
			return kit.UnknownCommand(c, names, i, commands)
		}
		commands = commands[at].Subcommands
	}
	return c.App.RunContext(c.Context, slices.Concat([]string{c.App.Name}, names, []string{"--help"}))
}

// inventoryCommand lists all commands, flags and variables, including the hidden ones that no help text shows.
// systemtest/interfaces records this list for each release.
func inventoryCommand() *cli.Command {
	return &cli.Command{
		Name: "__inventory", Hidden: true, Usage: "list all commands, flags and environment variables",
		Description: "Example:\n  namesrv __inventory",
		Action: func(c *cli.Context) error {
			printInventory(c.App.Writer, "namesrv", c.App.Commands)
			return nil
		},
	}
}

func printInventory(w io.Writer, parent string, commands []*cli.Command) {
	for _, command := range commands {
		if strings.HasPrefix(command.Name, "__") { // not meant for users
			continue
		}
		for _, name := range command.Names() {
			fmt.Fprintln(w, "command", parent, name)
		}
		path := parent + " " + command.Name
		for _, flag := range command.Flags {
			for _, name := range flag.Names() {
				fmt.Fprintln(w, "flag", path, strings.Repeat("-", min(len(name), 2))+name)
			}
			if documented, ok := flag.(cli.DocGenerationFlag); ok {
				for _, name := range documented.GetEnvVars() {
					fmt.Fprintln(w, "variable", path, name)
				}
			}
		}
		printInventory(w, path, command.Subcommands)
	}
}
