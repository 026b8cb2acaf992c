package main

import (
	"crypto/rand"
	"fmt"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/toolkit/web"
	"namesrv/internal/util/files"
	"namesrv/server"
)

const flagWeb, flagRotate = "web", "rotate"

func tokenCommand() *cli.Command {
	return &cli.Command{
		Name:  "token",
		Usage: "print the admin token, or the password of the web UI",
		Description: "Reads the token file of a server on this machine. This command does not contact the server.\n\n" +
			"The token grants full access to the HTTP API. To sign in to the web UI, use the password that --web\n" +
			"prints. It grants read-only access to the web UI and nothing else, and changes when the token does.\n\n" +
			"--rotate first writes a new token to the file. A running server rejects the old one within a second.\n\n" +
			"Examples:\n" +
			"  namesrv token --token-file /var/lib/namesrv/admin-token\n" +
			"  docker compose exec ns1 namesrv token --web",
		Flags: append([]cli.Flag{
			&cli.BoolFlag{Name: flagWeb, Usage: "print the password of the web UI instead of the token"},
			&cli.BoolFlag{Name: flagRotate, Usage: "replace the token with a new one"},
		}, cliutil.ConnectionFlags(cliutil.DefaultTimeout)...),
		Action: func(c *cli.Context) error {
			file := c.String(cliutil.FlagTokenFile)
			if file == "" {
				return cliutil.Usagef(c, "--token-file is required: use the path in the server's adminTokenFile setting")
			}
			token, err := server.ReadToken(file)
			if err != nil {
				return cliutil.Usagef(c, "--token-file: %v", err)
			}
			if c.Bool(flagRotate) {
				token = rand.Text()
				if err := files.Replace(file, []byte(token+"\n"), 0o600); err != nil {
					return fmt.Errorf("the token was not replaced: %w", err)
				}
			}
			if c.Bool(flagWeb) {
				fmt.Fprintln(c.App.Writer, web.Password(token))
			} else {
				fmt.Fprintln(c.App.Writer, token)
			}
			return nil
		},
	}
}
