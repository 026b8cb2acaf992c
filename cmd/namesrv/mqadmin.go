package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/internal/util/input"
	"namesrv/internal/util/terminal"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// mqadminCommand implements the mqadmin of the drop-in image: the two subcommands that health checks use. Like the real
// tool, they query the client port.
func mqadminCommand() *cli.Command {
	query := func(name string, code protocol.Code, print func(*cli.Context, []byte) error, flags ...cli.Flag) *cli.Command {
		return &cli.Command{
			Name: name, Aliases: []string{strings.ToLower(name)}, Usage: "query the client port, like mqadmin " + name,
			Description: "Example:\n  namesrv __mqadmin " + name + " -n localhost:9876",
			Flags: append(flags, &cli.StringFlag{
				Name: "namesrvAddr", Aliases: []string{"n"}, Usage: "semicolon-separated name server `ADDRESSES`",
			}),
			Action: func(c *cli.Context) error {
				addrs := cmp.Or(c.String("namesrvAddr"), os.Getenv("NAMESRV_ADDR"), "127.0.0.1:9876")
				body, err := queryAny(c.Context, input.List(addrs), code)
				if err != nil {
					return err
				}
				return print(c, body)
			},
		}
	}
	return &cli.Command{
		Name: "__mqadmin", Hidden: true, Usage: "run a health check of the drop-in image",
		Description: "Example:\n  namesrv __mqadmin clusterList",
		Subcommands: []*cli.Command{
			query("clusterList", protocol.GetBrokerClusterInfo, printClusterList,
				&cli.StringFlag{Name: "clusterName", Aliases: []string{"c"}, Usage: "list only the brokers of `CLUSTER`"},
				&cli.BoolFlag{Name: "moreStats", Aliases: []string{"m"}, Usage: "ignored"}),
			query("topicList", protocol.GetAllTopicList, printTopicList),
		},
	}
}

// queryAny returns the body of the first successful response.
func queryAny(ctx context.Context, addrs []string, code protocol.Code) ([]byte, error) {
	client := remoting.NewClient(remoting.ClientConfig{})
	defer client.Close()
	failures := []error{errors.New("no name server has responded")}
	for _, addr := range addrs {
		res, err := client.InvokeSync(ctx, addr, &protocol.Command{Code: code, Language: protocol.Java, Version: protocol.Version})
		if err == nil && res.Code == protocol.Success {
			return res.Body, nil
		}
		if err == nil {
			err = errors.New(res.Remark)
		}
		failures = append(failures, fmt.Errorf("%s: %w", addr, err))
	}
	return nil, errors.Join(failures...)
}

func printClusterList(c *cli.Context, body []byte) error {
	var info struct {
		BrokerAddrTable map[string]struct {
			Cluster     string           `json:"cluster"`
			BrokerAddrs map[int64]string `json:"brokerAddrs"`
		} `json:"brokerAddrTable"`
	}
	if err := json.Unmarshal(protocol.QuoteIntegerKeys(body), &info); err != nil {
		return fmt.Errorf("cannot read the list of brokers: %w", err)
	}
	const format = "%-22s  %-22s  %-4v  %s\n"
	fmt.Fprintf(c.App.Writer, format, "#Cluster Name", "#Broker Name", "#BID", "#Addr")
	for _, name := range slices.Sorted(maps.Keys(info.BrokerAddrTable)) {
		group := info.BrokerAddrTable[name]
		if only := c.String("clusterName"); only != "" && only != group.Cluster {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(group.BrokerAddrs)) {
			fmt.Fprintf(c.App.Writer, format, terminal.Cell(group.Cluster), terminal.Cell(name), id, terminal.Cell(group.BrokerAddrs[id]))
		}
	}
	return nil
}

func printTopicList(c *cli.Context, body []byte) error {
	var list struct {
		TopicList []string `json:"topicList"`
	}
	if err := json.Unmarshal(body, &list); err != nil {
		return fmt.Errorf("cannot read the list of topics: %w", err)
	}
	for _, topic := range list.TopicList {
		fmt.Fprintln(c.App.Writer, terminal.Cell(topic))
	}
	return nil
}
