package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/util/terminal"
)

func controllerCleanCommand() *cli.Command {
	return &cli.Command{
		Name: "clean", Usage: "delete permanently retired brokers from the controller", ArgsUsage: "NAME [ID...]",
		Description: "If you give no ID, the whole group is deleted. Brokers that are alive cannot be deleted.\n" +
			"If the remaining brokers lack messages, the one with the longest log becomes the master. The command\n" +
			"asks before it causes such a loss. Without a terminal, it then changes nothing unless you pass --yes.\n\n" +
			"Example:\n  namesrv controller clean broker-a 3",
		Flags: append(cliutil.ClientFlags(), yesFlag()),
		Action: func(c *cli.Context) error {
			if err := confirmClean(c); err != nil {
				return err
			}
			return cliutil.ChangeAction("namesrv controller list", controllerClean)(c)
		},
	}
}

func confirmClean(c *cli.Context) error {
	if c.Bool(flagYes) || c.NArg() < 2 {
		return nil
	}
	var group api.ReplicaGroup
	err := cliutil.RunQuery(c, func(ctx context.Context, client *client.Client) (err error) {
		group, err = controllerShow(ctx, client, c)
		return err
	})
	if err != nil || !cleanLosesMessages(group, c.Args().Tail()) {
		return err
	}
	fmt.Fprintf(c.App.ErrWriter, "The other brokers of %s lack acknowledged messages, and one of them would become master.\n",
		terminal.Cell(group.Name))
	return cliutil.Confirm(c, fmt.Sprintf("Delete %s anyway?", orAll(c.Args().Tail())))
}

// cleanLosesMessages reports whether deleting some brokers leaves only brokers that lack messages.
func cleanLosesMessages(g api.ReplicaGroup, ids []string) bool {
	var deleted, kept []api.Replica
	for _, r := range g.Replicas {
		isNamed := func(text string) bool {
			id, err := strconv.ParseInt(text, 10, 64)
			return err == nil && id == r.ID
		}
		if slices.ContainsFunc(ids, isNamed) {
			deleted = append(deleted, r)
		} else {
			kept = append(kept, r)
		}
	}
	if len(kept) == 0 || slices.ContainsFunc(deleted, func(r api.Replica) bool { return r.Alive }) {
		return false // nobody is left to be elected, or the peer will refuse
	}
	hasMessages := func(r api.Replica) bool { return r.InSync }
	if g.Wait != nil && g.Wait.Cause == api.WaitShorterLog {
		hasMessages = func(r api.Replica) bool { return !r.Alive && slices.Contains(g.Wait.Awaited, r.Address) }
	}
	return slices.ContainsFunc(deleted, hasMessages) && !slices.ContainsFunc(kept, hasMessages)
}

func controllerClean(ctx context.Context, client *client.Client, c *cli.Context) (any, string, error) {
	broker, ids := c.Args().First(), c.Args().Tail()
	sentence := fmt.Sprintf("deleted %s of %s", orAll(ids), terminal.Cell(broker))
	return map[string]any{"broker": broker, "ids": ids}, sentence, client.CleanReplicas(ctx, broker, ids)
}

func orAll(ids []string) string {
	if len(ids) == 0 {
		return "all brokers"
	}
	return "broker " + terminal.Cell(strings.Join(ids, ", "))
}
