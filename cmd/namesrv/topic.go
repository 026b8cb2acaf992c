package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/util/input"
	"namesrv/internal/util/terminal"
	"namesrv/remoting/protocol"
)

const flagHideSystem = "hide-system"

func topicCommand() *cli.Command {
	return &cli.Command{
		Name:  "topic",
		Usage: "list, diagnose and restore topics, and show or delete their routes",
		Description: "Topics are created on the brokers. To create one, run \"mqadmin updateTopic\".\n\n" +
			"Examples:\n  namesrv topic list\n  namesrv topic route TopicA",
		Subcommands: []*cli.Command{
			{
				Name: "list", Usage: "list all topics",
				Description: "In a terminal, the list shows each topic's message type and whether it is ordered. Piped\n" +
					"and JSON output contain only the names, unless you add --types. The type is \"none\" on brokers\n" +
					"before 5.0. If a topic's brokers disagree, all their types are listed.\n\n" +
					"--hide-system omits the topics that RocketMQ creates itself, including retry and\n" +
					"dead-letter topics.\n\n" +
					"--unused 7d lists the user topics whose routes no client has queried in the last seven days. It\n" +
					"fails if any peer has been tracking its clients for less than that period. A dashboard that\n" +
					"queries every topic makes all topics appear to be in use.\n\n" +
					"Examples:\n  namesrv topic list --hide-system\n  namesrv topic list --unused 7d",
				Flags: cliutil.ClientFlags(&cli.BoolFlag{Name: flagHideSystem, Usage: "list only user topics"},
					&cli.BoolFlag{Name: flagTypes, Usage: "include message types, even in piped and JSON output"},
					&cli.StringFlag{Name: flagUnused,
						Usage: "list only topics that no client has queried within this `PERIOD`, as in 12h or 7d"}),
				Action: topicList,
			},
			{
				Name: "route", Usage: "show a topic's route: its brokers and queues", ArgsUsage: "TOPIC",
				Description: "With -o json, the command prints the route as clients receive it.\n\n" +
					"Example:\n  namesrv topic route TopicA -o json",
				Flags: cliutil.ClientFlags(viewFlag()), Action: cliutil.PrintAction(cliutil.RunQuery, topicRoute, routeTable),
			},
			{
				Name: "delete", Usage: "delete a topic's routes", ArgsUsage: "TOPIC",
				Description: "Delete the topic on its brokers first; otherwise, they add the routes back with their\n" +
					"next registration. Alternatively, run \"mqadmin deleteTopic\", which deletes both the topic " +
					"and its\n" +
					"routes.\n\n" +
					"Example:\n  namesrv topic delete TopicA --cluster DefaultCluster",
				Flags: cliutil.ClientFlags(&cli.StringFlag{Name: "cluster",
					Usage: "delete only the routes in the broker cluster `NAME`"}, moveKeysFlag(), yesFlag()),
				Action: withPreview(api.ActionDeleteTopic, "cluster", cliutil.ChangeAction("namesrv topic list", topicDelete)),
			},
			topicRestoreCommand(), topicUndeleteCommand(), topicExplainCommand(),
		},
	}
}

func topicList(c *cli.Context) error {
	get := (*client.Client).Topics
	if c.Bool(flagHideSystem) {
		get = userTopics
	}
	if c.IsSet(flagUnused) {
		period, err := parsePeriod(c.String(flagUnused))
		if err != nil {
			return cliutil.Usagef(c, "--%s: %v", flagUnused, err)
		}
		get = func(client *client.Client, ctx context.Context) ([]string, error) {
			return unusedTopics(ctx, client, period)
		}
	}
	if showsTypes(c) {
		return listWithTypes(c, get)
	}
	return cliutil.ListAction(get, topicTable)(c)
}

func topicTable(w io.Writer, topics []string) {
	for _, topic := range topics {
		fmt.Fprintln(w, terminal.Cell(topic))
	}
}

func topicRoute(ctx context.Context, client *client.Client, c *cli.Context) (json.RawMessage, error) {
	topic := c.Args().First()
	route, err := client.RouteIn(ctx, c.String(flagView), topic)
	return route, cliutil.SuggestSimilar(err, topic, func() []string {
		topics, _ := client.Topics(ctx) // ignore this error: without the list of topics, the original error is still right
		return topics
	}, "namesrv topic list")
}

func routeTable(w io.Writer, text json.RawMessage) {
	var route struct {
		Brokers []struct {
			Name    string            `json:"brokerName"`
			Cluster string            `json:"cluster"`
			Addrs   map[string]string `json:"brokerAddrs"`
		} `json:"brokerDatas"`
		Queues []struct {
			Broker string `json:"brokerName"`
			Read   int32  `json:"readQueueNums"`
			Write  int32  `json:"writeQueueNums"`
			Perm   int32  `json:"perm"`
		} `json:"queueDatas"`
	}
	_ = json.Unmarshal(text, &route) // ignore the error, because the server always sends routes as valid JSON
	var queues, addresses [][]string
	for _, q := range route.Queues {
		queues = append(queues, []string{q.Broker, cliutil.Number(q.Read), cliutil.Number(q.Write), formatPermission(q.Perm)})
	}
	for _, b := range route.Brokers {
		for _, id := range slices.SortedFunc(maps.Keys(b.Addrs), byNumber) {
			addresses = append(addresses, []string{b.Name, b.Cluster, id, b.Addrs[id]})
		}
	}
	terminal.PrintColumns(w, []string{"BROKER", "READ QUEUES", "WRITE QUEUES", "PERMISSION"}, queues)
	fmt.Fprintln(w)
	terminal.PrintColumns(w, []string{"BROKER", "CLUSTER", "ID", "ADDRESS"}, addresses)
}

// byNumber compares two broker IDs by their numeric values. The IDs are strings, because they are keys of a
// JSON object.
func byNumber(a, b string) int {
	x, _ := strconv.ParseInt(a, 10, 64)
	y, _ := strconv.ParseInt(b, 10, 64)
	return int(min(max(x-y, -1), 1))
}

// formatPermission formats the permission bits of a queue like mqadmin: R for bit 4 (read) and W for bit
// 2 (write).
func formatPermission(bits int32) string {
	text := []byte("--")
	if bits&4 != 0 {
		text[0] = 'R'
	}
	if bits&2 != 0 {
		text[1] = 'W'
	}
	return string(text)
}

func topicDelete(ctx context.Context, client *client.Client, c *cli.Context) (any, string, error) {
	topic, cluster := c.Args().First(), c.String("cluster")
	deleted := map[string]any{"topic": topic, "cluster": cluster, "deleted": true}
	return deleted, "deleted " + terminal.Cell(topic), client.DeleteTopic(ctx, topic, cluster)
}

// userTopics returns the topics that users have created.
func userTopics(client *client.Client, ctx context.Context) ([]string, error) {
	topics, err := client.Topics(ctx)
	if err != nil {
		return nil, err
	}
	system, err := systemTopics(ctx, client)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(topics, func(topic string) bool { return system[topic] || protocol.HasSystemName(topic) }), nil
}

// systemTopics returns the system topics that a peer knows.
func systemTopics(ctx context.Context, client *client.Client) (map[string]bool, error) {
	names, err := client.SystemTopics(ctx)
	system := make(map[string]bool)
	for _, name := range names {
		system[name] = true
	}
	return system, err
}

const flagUnused = "unused"

// parsePeriod parses a duration above 0.
func parsePeriod(text string) (time.Duration, error) {
	period, err := input.Duration(text)
	if err != nil || period <= 0 {
		return 0, fmt.Errorf("%q is not a valid duration; use 12h or 7d, for example", text)
	}
	return period, nil
}

// unusedTopics returns the topics that users have created, but for whose routes no client has asked within the given
// period. It returns an error if a peer has not watched its clients for the whole period.
func unusedTopics(ctx context.Context, client *client.Client, period time.Duration) ([]string, error) {
	unused, err := client.UnusedTopics(ctx, period)
	if err != nil {
		return nil, err
	}
	if len(unused.Unsure) > 0 {
		p := unused.Unsure[0]
		if p.WatchedMS == 0 {
			return nil, fmt.Errorf("cannot determine unused topics: %s did not respond", p.Peer)
		}
		return nil, fmt.Errorf("cannot determine unused topics: %s has been tracking clients for only %s; "+
			"choose a shorter period", p.Peer, cliutil.FormatAge(p.WatchedMS))
	}
	users, err := userTopics(client, ctx)
	return slices.DeleteFunc(users, func(topic string) bool {
		_, found := slices.BinarySearch(unused.Topics, topic)
		return !found
	}), err
}
