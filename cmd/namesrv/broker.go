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
	"namesrv/internal/util/terminal"
)

// permissionChange is the type of the functions that change the write permission of a broker:
// (*client.Client).WipeWrite and (*client.Client).AddWrite.
type permissionChange func(client *client.Client, ctx context.Context, broker string) (int, error)

func brokerCommand() *cli.Command {
	return &cli.Command{
		Name:  "broker",
		Usage: "list, diagnose, add, drain and retire brokers",
		Description: "Drain a broker before you stop it for maintenance, and undrain it afterwards.\n\n" +
			"A command that remaps sharding keys in FIFO or ordered topics, or makes sends or reads fail, lists\n" +
			"those topics first, and asks for confirmation. Without a terminal, it then changes nothing unless you\n" +
			"pass --move-keys, which accepts only the remapped keys, or --yes.\n\n" +
			"Examples:\n" +
			"  namesrv broker list\n" +
			"  namesrv broker drain broker-a --wait\n" +
			"  namesrv broker undrain broker-a",
		Subcommands: []*cli.Command{
			{
				Name: "list", Usage: "list all registered broker addresses",
				Description: "Prints one row per address. TOPICS is the number of topics without system topics, as in the\n" +
					"web UI. WRITE is \"no\" after wipe-write or drain. DRAINED is the age of a drain, and appears\n" +
					"only if a broker is drained.\n" +
					"PEERS lists the peers that the broker is connected to. HEARTBEAT is the time since any of them\n" +
					"last received a heartbeat from the broker, and CONNECTED is how long the broker has been\n" +
					"connected to that peer.\n\n" +
					"The CLUSTER, ZONE, ACTING MASTER and TIMEOUT columns are each omitted if all brokers have the\n" +
					"same value.\n\n" +
					"Example:\n  namesrv broker list",
				Flags: cliutil.ClientFlags(), Action: cliutil.ListAction((*client.Client).Brokers, brokerTable),
			},
			brokerAddCommand(),
			brokerRetireCommand(),
			brokerDrainCommand(),
			{
				Name: "undrain", Usage: "allow producers to write to a drained broker again", ArgsUsage: "NAME",
				Description: "Restores the permissions that the broker had before it was drained.\n\n" +
					"Example:\n  namesrv broker undrain broker-a",
				Flags:  cliutil.ClientFlags(moveKeysFlag(), yesFlag()),
				Action: withPreview(api.ActionUndrain, "", cliutil.ChangeAction("namesrv broker list", brokerUndrain)),
			},
			{
				Name: "wipe-write", Usage: "revoke write permission on a broker's queues", ArgsUsage: "NAME",
				Description: "Producers stop sending to the broker, while consumers keep reading from it. Unlike\n" +
					"drain, this does not apply to topics created later. Changing a topic on the broker reopens the topics\n" +
					"that its next registration lists: all of them, or just the changed one.\n\n" +
					"The command asks for confirmation if a topic has no other writable broker.\n\n" +
					"Examples:\n  namesrv broker wipe-write broker-a --dry-run\n  namesrv broker wipe-write broker-a",
				Flags:  cliutil.ClientFlags(previewFlag(), moveKeysFlag(), yesFlag()),
				Action: withPreview(api.ActionWipeWrite, "", changePermission((*client.Client).WipeWrite)),
			},
			{
				Name: "add-write", Usage: "restore write permission on a broker's queues", ArgsUsage: "NAME",
				Description: "Makes all of the broker's queues readable and writable.\n\n" +
					"Example:\n  namesrv broker add-write broker-a",
				Flags:  cliutil.ClientFlags(moveKeysFlag(), yesFlag()),
				Action: withPreview(api.ActionAddWrite, "", changePermission((*client.Client).AddWrite)),
			},
			{
				Name: "evict", Usage: "remove the registration of a broker address", ArgsUsage: "ADDRESS",
				Description: "Use this when a misconfigured broker has registered with another broker's name and ID.\n" +
					"The server log reports this as \"two live addresses claim one broker id\". ADDRESS is the HOST:PORT\n" +
					"shown by \"namesrv broker list\". The correct broker reappears with its next registration, which\n" +
					"takes up to 30 s by default and never more than a minute.\n\n" +
					"Stop the misconfigured broker first, or block it with a firewall, because it can register again\n" +
					"at any time. The same log line identifies its connection.\n\n" +
					"For a dead slave or DLedger member that will never return, the command dismisses the finding\n" +
					"\"redundancy-lost\" of \"namesrv doctor\".\n\n" +
					"The command asks for confirmation if sends or reads would fail without this address.\n\n" +
					"Examples:\n  namesrv broker evict 10.0.0.9:10911 --dry-run\n" +
					"  namesrv broker evict 10.0.0.9:10911 --broker broker-a",
				Flags: cliutil.ClientFlags(&cli.StringFlag{Name: "broker",
					Usage: "remove only the registration under this broker `NAME`"}, previewFlag(), moveKeysFlag(), yesFlag()),
				Action: withPreview(api.ActionEvict, "broker", cliutil.PrintAction(cliutil.RunChange, brokerEvict, evictedText)),
			},
			brokerForgetCommand(),
			brokerExplainCommand(),
		},
	}
}

func brokerTable(w io.Writer, brokers []api.Broker) {
	rows := make([][]string, 0, len(brokers))
	for _, b := range brokers {
		timeout := time.Duration(b.TimeoutMS) * time.Millisecond
		topics := "" // the field is optional
		if b.UserTopics != nil {
			topics = cliutil.Number(*b.UserTopics)
		}
		rows = append(rows, []string{b.Cluster, b.Name, cliutil.Number(b.ID), b.Address, b.Version, topics,
			cliutil.YesNo(b.WriteTopics > 0), drainAge(b),
			cliutil.FormatAge(b.HeartbeatMS), cliutil.FormatAge(b.ConnectedMS), b.Zone, cliutil.YesNo(b.ActingMaster), timeout.String(), strings.Join(b.Peers, ",")})
	}
	heading := []string{"CLUSTER", "BROKER", "ID", "ADDRESS", "VERSION", "TOPICS", "WRITE", "DRAINED",
		"HEARTBEAT", "CONNECTED", "ZONE", "ACTING MASTER", "TIMEOUT", "PEERS"}
	optional := []string{"CLUSTER", "ZONE", "ACTING MASTER", "TIMEOUT"}
	if !slices.ContainsFunc(brokers, func(b api.Broker) bool { return b.Drained }) {
		optional = append(optional, "DRAINED")
	}
	heading, rows = cliutil.WithoutRepetition(heading, rows, optional...)
	terminal.PrintColumns(w, heading, rows)
}

func drainAge(b api.Broker) string {
	switch {
	case !b.Drained:
		return ""
	case b.DrainedSince.IsZero():
		return "yes"
	}
	return cliutil.FormatAge(max(0, time.Since(b.DrainedSince).Milliseconds()))
}

func brokerEvict(ctx context.Context, client *client.Client, c *cli.Context) ([]api.Broker, error) {
	evicted, err := client.Evict(ctx, c.Args().First(), c.String("broker"))
	return evicted, cliutil.SuggestList(err, "namesrv broker list")
}

func evictedText(w io.Writer, evicted []api.Broker) {
	for _, b := range evicted {
		fmt.Fprintf(w, "evicted %s (broker %s, ID %d, cluster %s)\n",
			terminal.Cell(b.Address), terminal.Cell(b.Name), b.ID, terminal.Cell(b.Cluster))
	}
}

func changePermission(set permissionChange) cli.ActionFunc {
	return cliutil.ChangeAction("namesrv broker list", func(ctx context.Context, client *client.Client, c *cli.Context) (any, string, error) {
		broker := c.Args().First()
		count, err := set(client, ctx, broker)
		return map[string]any{"broker": broker, "count": count}, fmt.Sprintf("changed %s of %s", terminal.Quantity(count, "topic", "topics"), terminal.Cell(broker)), err
	})
}
