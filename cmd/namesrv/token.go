package main

import (
	"fmt"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/server"
)

func tokenCommand() *cli.Command {
	return &cli.Command{
		Name:  "token",
		Usage: "print the admin token for signing in to the web UI",
		Description: "Reads the token file of a server on this machine. This command does not contact the server.\n\n" +
			"Examples:\n" +
			"  namesrv token --token-file /var/lib/namesrv/admin-token\n" +
			"  docker compose exec ns1 namesrv token",
		Flags: cliutil.ConnectionFlags(cliutil.DefaultTimeout),
		Action: func(c *cli.Context) error {
			file := c.String(cliutil.FlagTokenFile)
			if file == "" {
				return cliutil.Usagef(c, "--token-file is required: use the path in the server's adminTokenFile setting")
			}
			token, err := server.ReadToken(file)
			if err != nil {
				return cliutil.Usagef(c, "--token-file: %v", err)
			}
			fmt.Fprintln(c.App.Writer, token)
			return nil
		},
	}
}
