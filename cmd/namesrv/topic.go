package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"

	"github.com/urfave/cli/v2"

	"namesrv/admin/client"
)

const flagHideSystem = "hide-system"

func topicCommand() *cli.Command {
	return &cli.Command{
		Name:  "topic",
		Usage: "list topics, explain their state, show and delete their routes",
		Description: "Brokers create topics. Use mqadmin updateTopic for that.\n\n" +
			"Examples:\n  namesrv topic list\n  namesrv topic route TopicA",
		Subcommands: []*cli.Command{
			{
				Name: "list", Usage: "print the names of all topics",
				Description: "--hide-system leaves out the topics that RocketMQ creates for its own use, for retries and for dead letters.\n\n" +
					"With --unused 7d, the command prints the topics of users for whose routes no client has asked in the last seven days. It\n" +
					"fails if a peer has not watched its clients for so long. Dashboards that ask for all topics make them appear used.\n\n" +
					"Examples:\n  namesrv topic list --hide-system\n  namesrv topic list --unused 7d",
				Flags: clientFlags(&cli.BoolFlag{Name: flagHideSystem, Usage: "print only the topics of users"},
					&cli.StringFlag{Name: flagUnused, Usage: "print only topics that no client has used for this `PERIOD`, as in 12h or 7d"}),
				Action: topicList,
			},
			{
				Name: "route", Usage: "print the brokers and queues of a topic", ArgsUsage: "TOPIC",
				Description: "With -o json, the output is what clients get.\n\nExample:\n  namesrv topic route TopicA -o json",
				Flags:       clientFlags(), Action: printAction(runQuery, topicRoute, routeTable),
			},
			{
				Name: "delete", Usage: "delete the routes of a topic", ArgsUsage: "TOPIC",
				Description: "Delete the topic at its brokers first, or use mqadmin deleteTopic, which does both. Otherwise, the brokers add the\n" +
					"routes again with their next registration.\n\nExample:\n  namesrv topic delete TopicA --cluster DefaultCluster",
				Flags: clientFlags(&cli.StringFlag{Name: "cluster", Usage: "delete only the routes of this broker cluster `NAME`"}), Action: changeAction("namesrv topic list", topicDelete),
			},
			topicRestoreCommand(), topicExplainCommand(),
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
			return usagef(c, "--%s: %v", flagUnused, err)
		}
		get = func(client *client.Client, ctx context.Context) ([]string, error) {
			return unusedTopics(ctx, client, period)
		}
	}
	return listAction(get, topicTable)(c)
}

func topicTable(w io.Writer, topics []string) {
	for _, topic := range topics {
		fmt.Fprintln(w, cell(topic))
	}
}

func topicRoute(ctx context.Context, client *client.Client, c *cli.Context) (json.RawMessage, error) {
	topic := c.Args().First()
	route, err := client.Route(ctx, topic)
	return route, suggestSimilar(err, topic, func() []string {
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
		queues = append(queues, []string{q.Broker, number(q.Read), number(q.Write), formatPermission(q.Perm)})
	}
	for _, b := range route.Brokers {
		for _, id := range slices.SortedFunc(maps.Keys(b.Addrs), byNumber) {
			addresses = append(addresses, []string{b.Name, b.Cluster, id, b.Addrs[id]})
		}
	}
	printColumns(w, []string{"BROKER", "READ QUEUES", "WRITE QUEUES", "PERMISSION"}, queues)
	fmt.Fprintln(w)
	printColumns(w, []string{"BROKER", "CLUSTER", "ID", "ADDRESS"}, addresses)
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
	return deleted, "deleted " + cell(topic), client.DeleteTopic(ctx, topic, cluster)
}
