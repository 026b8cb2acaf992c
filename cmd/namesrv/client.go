package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/util/terminal"
)

func clientCommand() *cli.Command {
	return &cli.Command{
		Name:        "client",
		Usage:       "check whether a client would work, or list the clients that query routes",
		Description: "Examples:\n  namesrv client check -n 10.0.0.50:9876 TopicA\n  namesrv client list\n  namesrv client list --topic TopicA",
		Subcommands: []*cli.Command{clientCheckCommand(), {
			Name: "list", Usage: "list the clients of all peers and the topics that they query",
			Description: "A client is any program that queries topic routes: producers, consumers, proxies, tools and\n" +
				"some brokers. LAST REQUEST is the time since the client last queried one of its topics; most clients\n" +
				"do so every 30 s. Disconnected clients with the same host, language and version share one row.\n" +
				"Five minutes after their last query, the table only counts them; -o json still lists them.\n\n" +
				"Peers keep this list in memory only. After a restart, it is incomplete until the clients have queried\n" +
				"their routes again.\n\n" +
				"Examples:\n  namesrv client list --topic TopicA\n  namesrv client list --unknown",
			Flags: cliutil.ClientFlags(&cli.StringFlag{Name: "topic",
				Usage: "list only clients that have queried the topic `NAME`"},
				&cli.BoolFlag{Name: "unknown",
					Usage: "list only clients that have queried nonexistent topics, and show which topics they queried"}),
			Action: cliutil.PrintAction(cliutil.RunQuery, clientList, clientTable),
		}},
	}
}

func clientList(ctx context.Context, client *client.Client, c *cli.Context) (api.ClientList, error) {
	if c.Bool("unknown") {
		return client.UnknownTopics(ctx)
	}
	return client.Clients(ctx, c.String("topic"))
}

// maxShownTopics is the maximum number of topics that the table shows for a client.
const maxShownTopics = 3

func clientRows(w io.Writer, clients []api.RouteClient) {
	rows := make([][]string, 0, len(clients))
	for _, c := range clients {
		rows = append(rows, []string{c.Address, c.Language, c.Version, shortList(c.Topics, c.MoreTopics), cliutil.FormatAge(c.LastRequestMS), cliutil.YesNo(c.Connected), c.Peer})
	}
	terminal.PrintColumns(w, []string{"ADDRESS", "LANGUAGE", "VERSION", "TOPICS", "LAST REQUEST", "CONNECTED", "PEER"}, rows)
}

func clientTable(w io.Writer, list api.ClientList) {
	current := slices.DeleteFunc(slices.Clone(list.Clients), api.RouteClient.HasDeparted)
	clientRows(w, current)
	fmt.Fprintf(w, "\n%s\n", terminal.Quantity(len(current), "current client", "current clients"))
	if departed := len(list.Clients) - len(current); departed > 0 {
		fmt.Fprintf(w, "%s not shown: use -o json\n", terminal.Quantity(departed, "departed client is", "departed clients are"))
	}
	if list.LeftOut > 0 {
		fmt.Fprintf(w, "%s not shown: filter with --topic\n", terminal.Quantity(list.LeftOut, "more client is", "more clients are"))
	}
	for _, p := range list.Peers {
		if p.Answered {
			fmt.Fprintf(w, "%s has been tracking clients since %s\n", terminal.Cell(p.Peer), p.Since.Local().Format("2006-01-02 15:04:05"))
		} else {
			fmt.Fprintf(w, "%s did not respond, so its clients are not listed\n", terminal.Cell(p.Peer))
		}
	}
}

// shortList formats the topics of a client, for example as "A,B,C and 5 more". If the client uses more topics than the
// given names, the caller must pass the number of the others.
func shortList(names []string, more int) string {
	shown := names[:min(len(names), maxShownTopics)]
	text := strings.Join(shown, ",")
	if more += len(names) - len(shown); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
