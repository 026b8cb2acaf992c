package main

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/kit"
)

// permissionChange is the type of the functions that change the write permission of a broker:
// (*client.Client).WipeWrite and (*client.Client).AddWrite.
type permissionChange func(client *client.Client, ctx context.Context, broker string) (int, error)

func brokerCommand() *cli.Command {
	return &cli.Command{
		Name:  "broker",
		Usage: "list and explain brokers, stop or allow writing to them, and evict wrong ones",
		Description: "Before you stop a broker for maintenance, drain it. Undrain it afterwards.\n\n" +
			"Examples:\n  namesrv broker list\n  namesrv broker drain broker-a --wait\n  namesrv broker undrain broker-a",
		Subcommands: []*cli.Command{
			{
				Name: "list", Usage: "print every registered broker address",
				Description: "There is one line per address. TOPICS includes the system topics, except the one that only lists the group's members.\n" +
					"PEERS are the peers to which the broker is connected. HEARTBEAT is the time since one\n" +
					"of them last heard from the broker, and CONNECTED how long the broker has been connected to that peer. WRITE is \"no\"\n" +
					"after wipe-write or drain.\n\n" +
					"The table leaves out the cluster, the zone, the timeout and the acting master if they are the same for all brokers.\n\n" +
					"Example:\n  namesrv broker list",
				Flags: kit.ClientFlags(), Action: kit.ListAction((*client.Client).Brokers, brokerTable),
			},
			brokerDrainCommand(),
			{
				Name: "undrain", Usage: "let producers write to a drained broker again", ArgsUsage: "NAME",
				Description: "All permissions are the same as before the broker was drained.\n\nExample:\n  namesrv broker undrain broker-a",
				Flags:       kit.ClientFlags(), Action: kit.ChangeAction("namesrv broker list", brokerUndrain),
			},
			{
				Name: "wipe-write", Usage: "take the write permission from a broker's queues", ArgsUsage: "NAME",
				Description: "Producers avoid the broker from then on, and consumers continue. Unlike drain, this ends for topics that change on the\n" +
					"broker, and has no effect on new topics.\n\nExample:\n  namesrv broker wipe-write broker-a",
				Flags: kit.ClientFlags(), Action: changePermission((*client.Client).WipeWrite),
			},
			{
				Name: "add-write", Usage: "give the write permission back", ArgsUsage: "NAME",
				Description: "All queues of the broker become readable and writable.\n\nExample:\n  namesrv broker add-write broker-a",
				Flags:       kit.ClientFlags(), Action: changePermission((*client.Client).AddWrite),
			},
			{
				Name: "evict", Usage: "remove the registration of a broker address", ArgsUsage: "ADDRESS",
				Description: "Use this if a broker runs with the name and ID of another one. The log then says \"two live addresses claim one\n" +
					"broker id\". ADDRESS is the HOST:PORT that broker list prints. The right broker returns with its next registration,\n" +
					"after 30 s by default and at most a minute.\n\n" +
					"Stop the wrong broker first, or block it with a firewall, because it can register again at any time. The same\n" +
					"line of the log names its connection.\n\n" +
					"Example:\n  namesrv broker evict 10.0.0.9:10911 --broker broker-a",
				Flags:  kit.ClientFlags(&cli.StringFlag{Name: "broker", Usage: "remove only the registration under this broker `NAME`"}),
				Action: kit.PrintAction(kit.RunChange, brokerEvict, evictedText),
			},
			brokerExplainCommand(),
		},
	}
}

func brokerTable(w io.Writer, brokers []api.Broker) {
	rows := make([][]string, 0, len(brokers))
	for _, b := range brokers {
		timeout := time.Duration(b.TimeoutMS) * time.Millisecond
		rows = append(rows, []string{b.Cluster, b.Name, kit.Number(b.ID), b.Address, b.Version, kit.Number(b.Topics), kit.YesNo(b.WriteTopics > 0),
			kit.FormatAge(b.HeartbeatMS), kit.FormatAge(b.ConnectedMS), b.Zone, kit.YesNo(b.ActingMaster), timeout.String(), strings.Join(b.Peers, ",")})
	}
	heading := []string{"CLUSTER", "BROKER", "ID", "ADDRESS", "VERSION", "TOPICS", "WRITE", "HEARTBEAT", "CONNECTED", "ZONE", "ACTING MASTER", "TIMEOUT", "PEERS"}
	heading, rows = kit.WithoutRepetition(heading, rows, "CLUSTER", "ZONE", "ACTING MASTER", "TIMEOUT")
	kit.PrintColumns(w, heading, rows)
}

func brokerEvict(ctx context.Context, client *client.Client, c *cli.Context) ([]api.Broker, error) {
	evicted, err := client.Evict(ctx, c.Args().First(), c.String("broker"))
	return evicted, kit.SuggestList(err, "namesrv broker list")
}

func evictedText(w io.Writer, evicted []api.Broker) {
	for _, b := range evicted {
		fmt.Fprintf(w, "evicted %s, which was %s with id %d in %s\n", kit.Cell(b.Address), kit.Cell(b.Name), b.ID, kit.Cell(b.Cluster))
	}
}

func changePermission(set permissionChange) cli.ActionFunc {
	return kit.ChangeAction("namesrv broker list", func(ctx context.Context, client *client.Client, c *cli.Context) (any, string, error) {
		broker := c.Args().First()
		count, err := set(client, ctx, broker)
		return map[string]any{"broker": broker, "count": count}, fmt.Sprintf("changed %s of %s", kit.Quantity(count, "topic", "topics"), kit.Cell(broker)), err
	})
}
