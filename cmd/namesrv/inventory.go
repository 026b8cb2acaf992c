package main

import (
	"fmt"
	"io"
	"strings"

	"github.com/urfave/cli/v2"
)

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
