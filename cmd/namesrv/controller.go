package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/terminal"
)

func controllerCommand() *cli.Command {
	return &cli.Command{
		Name:  "controller",
		Usage: "manage the masters of brokers that run with enableControllerMode=true",
		Description: "The built-in controller elects a new master when the master of a broker group fails. To enable\n" +
			"it, run namesrv config set enableControllerInNamesrv=true.\n\n" +
			"Examples:\n  namesrv controller list\n  namesrv controller elect broker-a 2",
		Subcommands: []*cli.Command{
			{
				Name: "list", Usage: "list the broker groups and their masters",
				Description: "IN SYNC lists the IDs of the brokers that the master last reported as caught up. The\n" +
					"next master is elected from these brokers. The IDs shown here never change, whereas routes always\n" +
					"list the current master with ID 0.\n\n" +
					"Example:\n  namesrv controller list",
				Flags: cliutil.ClientFlags(), Action: cliutil.ListAction((*client.Client).ReplicaGroups, groupTable),
			},
			{
				Name: "show", Usage: "show the brokers in a group", ArgsUsage: "NAME",
				Description: "If the group has no master because the controller is waiting for a broker, the command says for\n" +
					"which one, and how to end the wait.\n\n" +
					"Example:\n  namesrv controller show broker-a",
				Flags: cliutil.ClientFlags(), Action: cliutil.PrintAction(cliutil.RunQuery, controllerShow, groupMemberTable),
			},
			{
				Name: "elect", Usage: "make a broker the master of its group", ArgsUsage: "NAME ID",
				Description: "The broker must be alive and in sync. Run \"namesrv controller show\" to find its ID.\n\n" +
					"The current master steps down first, and the chosen broker is elected only if it has the master's\n" +
					"entire log. Otherwise, the current master keeps its role. The command makes up to four attempts\n" +
					"before it fails.\n\n" +
					"If the current master hangs or crashes during the switch, the election goes ahead and the\n" +
					"command warns that messages may have been lost.\n\n" +
					"The command also ends a wait for a broker that has more messages. Those messages are then lost.\n\n" +
					"Example:\n  namesrv controller elect broker-a 2",
				Flags: cliutil.ClientFlagsWithin(time.Minute), Action: cliutil.ChangeAction("namesrv controller list", controllerElect),
			},
			controllerCleanCommand(),
		},
	}
}

func groupTable(w io.Writer, groups []api.ReplicaGroup) {
	rows := make([][]string, len(groups))
	for i, g := range groups {
		var inSync, dead []string
		master := "none"
		for _, r := range g.Replicas {
			if r.ID == g.Master {
				master = r.Address
				if !r.Alive {
					master += " (dead)"
				} else if g.Wait != nil {
					master += " (waiting)"
				}
			}
			if r.InSync {
				inSync = append(inSync, cliutil.Number(r.ID))
			}
			if !r.Alive {
				dead = append(dead, cliutil.Number(r.ID))
			}
		}
		rows[i] = []string{g.Name, master, cliutil.Number(g.MasterEpoch), strings.Join(inSync, ","), strings.Join(dead, ",")}
	}
	terminal.PrintColumns(w, []string{"BROKER", "MASTER", "EPOCH", "IN SYNC", "DEAD"}, rows)
}

func controllerShow(ctx context.Context, client *client.Client, c *cli.Context) (api.ReplicaGroup, error) {
	groups, err := client.ReplicaGroups(ctx)
	for _, g := range groups {
		if g.Name == c.Args().First() {
			return g, nil
		}
	}
	if err == nil {
		err = fmt.Errorf("no broker group %q uses the controller; see: namesrv controller list", c.Args().First())
	}
	return api.ReplicaGroup{}, err
}

func groupMemberTable(w io.Writer, g api.ReplicaGroup) {
	rows := make([][]string, len(g.Replicas))
	for i, r := range g.Replicas {
		isMaster := r.ID == g.Master && r.Alive && g.Wait == nil
		rows[i] = []string{cliutil.Number(r.ID), r.Address, cliutil.YesNo(isMaster), cliutil.YesNo(r.InSync), cliutil.YesNo(r.Alive)}
	}
	terminal.PrintColumns(w, []string{"ID", "ADDRESS", "MASTER", "IN SYNC", "ALIVE"}, rows)
	if slices.ContainsFunc(g.Replicas, func(r api.Replica) bool { return r.ID == g.Master && !r.Alive }) {
		fmt.Fprintf(w, "\nThe master, broker %d, is dead. No new master has been elected yet.\n", g.Master)
	}
	if g.Wait != nil {
		fmt.Fprintf(w, "\nThe election is %s; %s.\n", sanitize.Text(g.Wait.Reason), sanitize.Text(g.Wait.Remedy))
		if g.Wait.Command != "" {
			fmt.Fprintf(w, "Otherwise, to end the wait, which can lose messages, run: %s\n", sanitize.Text(g.Wait.Command))
		}
	}
}

func controllerElect(ctx context.Context, client *client.Client, c *cli.Context) (any, string, error) {
	broker, id := c.Args().Get(0), c.Args().Get(1)
	sentence := fmt.Sprintf("broker %s is now the master of %s", terminal.Cell(id), terminal.Cell(broker))
	warning, err := client.ElectMaster(ctx, broker, id)
	if warning != "" {
		fmt.Fprintf(c.App.ErrWriter, "namesrv: warning: %s\n", sanitize.Text(string(warning)))
	}
	return map[string]string{"broker": broker, "id": id, "warning": string(warning)}, sentence, err
}
