package main

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
)

// kvCommand returns the command "kv", which replaces updateKvConfig and deleteKvConfig of mqadmin.
func kvCommand() *cli.Command {
	return &cli.Command{
		Name:  "kv",
		Usage: "read and change keys, such as the configuration of ordered topics",
		Description: "All peers have the same keys.\n\n" +
			"Examples:\n  namesrv kv list ORDER_TOPIC_CONFIG\n  namesrv kv put ORDER_TOPIC_CONFIG TopicA broker-a:8",
		Subcommands: append([]*cli.Command{
			{
				Name: "get", Usage: "print one value", ArgsUsage: "NAMESPACE KEY",
				Description: "Example:\n  namesrv kv get ORDER_TOPIC_CONFIG TopicA",
				Flags:       clientFlags(), Action: printAction(runQuery, kvGet, func(w io.Writer, kv api.KV) { printValue(w, kv.Value) }),
			},
			{
				Name: "put", Usage: "store a value", ArgsUsage: "NAMESPACE KEY VALUE",
				Description: "Write \"--\" in front of a value that begins with two hyphens.\n\n" +
					"Example:\n  namesrv kv put ORDER_TOPIC_CONFIG TopicA broker-a:8",
				Flags: clientFlags(), Action: changeAction("namesrv kv list", kvPut),
			},
			{
				Name: "delete", Usage: "remove a key", ArgsUsage: "NAMESPACE KEY",
				Description: "The exit code is 1 if the key does not exist.\n\nExample:\n  namesrv kv delete ORDER_TOPIC_CONFIG TopicA",
				Flags:       clientFlags(), Action: kvDelete,
			},
			{
				Name: "list", Usage: "print all namespaces, or all keys of one", ArgsUsage: "[NAMESPACE]",
				Description: "Examples:\n  namesrv kv list\n  namesrv kv list ORDER_TOPIC_CONFIG -o json",
				Flags:       clientFlags(), Action: kvList,
			},
		}, kvFileCommands()...),
	}
}

func kvGet(ctx context.Context, client *client.Client, c *cli.Context) (api.KV, error) {
	namespace, key := c.Args().Get(0), c.Args().Get(1)
	kv, err := client.GetKV(ctx, namespace, key)
	return kv, suggestSimilar(err, key, func() []string {
		values, _ := client.ListKV(ctx, namespace) // ignore this error: without the list of keys, the user still gets the original error, but no similar key
		return slices.Sorted(maps.Keys(values))
	}, "namesrv kv list "+namespace)
}

func kvPut(ctx context.Context, client *client.Client, c *cli.Context) (any, string, error) {
	kv := api.KV{Namespace: c.Args().Get(0), Key: c.Args().Get(1), Value: c.Args().Get(2)}
	return kv, fmt.Sprintf("stored %s in %s", cell(kv.Key), cell(kv.Namespace)), client.PutKV(ctx, kv.Namespace, kv.Key, kv.Value)
}

func kvDelete(c *cli.Context) error {
	args := c.Args().Slice()
	return runChange(c, func(ctx context.Context, client *client.Client) error {
		if err := client.DeleteKV(ctx, args[0], args[1]); err != nil {
			return suggestList(err, "namesrv kv list "+args[0])
		}
		deleted := map[string]any{"namespace": args[0], "key": args[1], "deleted": true}
		return show(c, deleted, func(w io.Writer) { fmt.Fprintf(w, "deleted %s from %s\n", cell(args[1]), cell(args[0])) })
	})
}

// kvList prints all keys of a namespace, or all namespaces with the number of their keys.
func kvList(c *cli.Context) error {
	if c.Args().Present() {
		return listAction(func(client *client.Client, ctx context.Context) (map[string]string, error) {
			return client.ListKV(ctx, c.Args().First())
		}, func(w io.Writer, values map[string]string) { mapTable(w, []string{"KEY", "VALUE"}, values) })(c)
	}
	return listAction(func(client *client.Client, ctx context.Context) (map[string]int, error) {
		all, err := client.AllKV(ctx)
		keys := make(map[string]int, len(all))
		for namespace, values := range all {
			keys[namespace] = len(values)
		}
		return keys, err
	}, func(w io.Writer, keys map[string]int) { mapTable(w, []string{"NAMESPACE", "KEYS"}, keys) })(c)
}

func mapTable[V any](w io.Writer, heading []string, values map[string]V) {
	var rows [][]string
	for _, key := range slices.Sorted(maps.Keys(values)) {
		rows = append(rows, []string{key, fmt.Sprint(values[key])})
	}
	printColumns(w, heading, rows)
}
