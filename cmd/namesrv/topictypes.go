package main

import (
	"context"
	"io"
	"slices"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/util/terminal"
)

const flagTypes = "types"

// showsTypes reports whether "topic list" includes types. Scripts get only names unless they ask for more.
func showsTypes(c *cli.Context) bool {
	if c.IsSet(flagTypes) {
		return c.Bool(flagTypes)
	}
	return c.String(cliutil.FlagOutput) != cliutil.OutputJSON && terminal.IsOutput(c.App.Writer)
}

// listWithTypes prints the topics whose sorted names getNames returns.
func listWithTypes(c *cli.Context, getNames func(*client.Client, context.Context) ([]string, error)) error {
	return cliutil.RunQuery(c, func(ctx context.Context, client *client.Client) error {
		names, err := getNames(client, ctx)
		if err != nil {
			return err
		}
		topics, err := client.TopicTypes(ctx)
		if err != nil {
			return err
		}
		topics = slices.DeleteFunc(topics, func(t api.TopicType) bool {
			_, found := slices.BinarySearch(names, t.Name)
			return !found
		})
		return cliutil.Show(c, topics, func(w io.Writer) { topicTypeTable(w, topics) })
	})
}

func topicTypeTable(w io.Writer, topics []api.TopicType) {
	rows := make([][]string, len(topics))
	for i, t := range topics {
		rows[i] = []string{t.Name, t.Type, cliutil.YesNo(t.Ordered)}
	}
	terminal.PrintColumns(w, []string{"TOPIC", "TYPE", "ORDERED"}, rows)
}
