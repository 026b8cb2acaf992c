package main

import (
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
)

func healthcheckCommand() *cli.Command {
	return &cli.Command{
		Name:  "healthcheck",
		Usage: "check whether a peer is ready",
		Description: "A peer is ready when its client port is open and it has caught up with a leader. The exit code\n" +
			"is 0 if the peer is ready and 1 if it is not.\n\n" +
			"Example:\n  namesrv healthcheck --timeout 2s",
		Flags:  cliutil.ConnectionFlags(cliutil.DefaultTimeout),
		Action: healthcheck,
	}
}

// healthcheck is the action of "namesrv healthcheck". Its exit code is 1 for every problem of the
// server, because Docker reserves the other codes.
func healthcheck(c *cli.Context) error {
	err := cliutil.RunQuery(c, func(ctx context.Context, client *client.Client) error {
		reasons, err := client.NotReady(ctx)
		if err == nil && len(reasons) > 0 {
			err = fmt.Errorf("not ready: %s", cliutil.JoinLines(reasons))
		}
		return err
	})
	if err == nil || cliutil.IsUsage(err) {
		return err
	}
	return &cliutil.ExitError{Code: cliutil.ExitFailed, Err: err}
}
