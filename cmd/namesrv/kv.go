package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/util/shell"
	"namesrv/internal/util/terminal"
)

// kvCommand returns the command "kv", which replaces updateKvConfig and deleteKvConfig of mqadmin.
func kvCommand() *cli.Command {
	return &cli.Command{
		Name:  "kv",
		Usage: "read and write KV entries, such as the configuration of ordered topics",
		Description: "KV entries are replicated to all peers.\n\n" +
			"Examples:\n  namesrv kv list ORDER_TOPIC_CONFIG\n  namesrv kv put ORDER_TOPIC_CONFIG TopicA broker-a:8",
		Subcommands: []*cli.Command{
			{
				Name: "get", Usage: "print the value of a key", ArgsUsage: "NAMESPACE KEY",
				Description: "Example:\n  namesrv kv get ORDER_TOPIC_CONFIG TopicA",
				Flags:       cliutil.ClientFlags(), Action: cliutil.PrintAction(cliutil.RunQuery, kvGet, func(w io.Writer, kv api.KV) { cliutil.PrintValue(w, kv.Value) }),
			},
			{
				Name: "put", Usage: "set the value of a key", ArgsUsage: "NAMESPACE KEY VALUE",
				Description: "If the value begins with two hyphens, put \"--\" before it so that it is not parsed as a\n" +
					"flag.\n\n" +
					"An entry in ORDER_TOPIC_CONFIG has the form BROKER:QUEUES;BROKER:QUEUES. The command asks for\n" +
					"confirmation if it is malformed, makes sends fail, or remaps sharding keys.\n\n" +
					"Example:\n  namesrv kv put ORDER_TOPIC_CONFIG TopicA broker-a:8",
				Flags: cliutil.ClientFlags(moveKeysFlag(), yesFlag()), Action: kvPut,
			},
			{
				Name: "delete", Usage: "delete a key", ArgsUsage: "NAMESPACE KEY",
				Description: "The exit code is 1 if the key does not exist.\n\nExample:\n  namesrv kv delete ORDER_TOPIC_CONFIG TopicA",
				Flags:       cliutil.ClientFlags(moveKeysFlag(), yesFlag()), Action: kvDelete,
			},
			{
				Name: "list", Usage: "list all namespaces, or all keys in a namespace", ArgsUsage: "[NAMESPACE]",
				Description: "Examples:\n  namesrv kv list\n  namesrv kv list ORDER_TOPIC_CONFIG -o json",
				Flags:       cliutil.ClientFlags(), Action: kvList,
			},
			{
				Name: "import", Usage: "import keys from a backup or an Apache NameServer kvConfig.json", ArgsUsage: "FILE",
				Description: "From a backup, only missing keys are added. Keys whose value has changed are listed and kept,\n" +
					"unless you use --overwrite. A backup's drains are skipped. A JSON file always overwrites existing\n" +
					"keys. No key is ever deleted.\n\n" +
					"The entries are validated first: if any is invalid, nothing is imported. Null values are skipped\n" +
					"with a warning. Entries in ORDER_TOPIC_CONFIG need the same confirmation as with \"kv put\". If FILE is -,\n" +
					"it is read from standard input.\n\n" +
					"Examples:\n  namesrv kv import kvConfig.json\n  namesrv kv import /var/backups/namesrv.save --dry-run\n" +
					"  namesrv kv import /var/backups/namesrv.save",
				Flags: cliutil.ClientFlags(moveKeysFlag(), yesFlag(),
					&cli.BoolFlag{Name: flagOverwrite, Usage: "also reset existing keys to their values in the backup"},
					&cli.BoolFlag{Name: cliutil.FlagDryRun,
						Usage: "show which keys would be added or overwritten, without importing"}),
				Action: kvImport,
			},
			{
				Name: "export", Usage: "export all keys in the Apache NameServer's kvConfig.json format", ArgsUsage: "FILE",
				Description: "If FILE already exists, it must be a regular file, and it is overwritten. If FILE is -,\n" +
					"the keys are written to standard output and the summary to standard error.\n\n" +
					"Example:\n  namesrv kv export kvConfig.json",
				Flags: cliutil.ClientFlags(), Action: kvExport,
			},
		},
	}
}

func kvGet(ctx context.Context, client *client.Client, c *cli.Context) (api.KV, error) {
	namespace, key := c.Args().Get(0), c.Args().Get(1)
	kv, err := client.GetKV(ctx, namespace, key)
	return kv, cliutil.SuggestSimilar(err, key, func() []string {
		values, _ := client.ListKV(ctx, namespace) // ignore this error: without the list of keys, the user still gets the original error, but no similar key
		return slices.Sorted(maps.Keys(values))
	}, shell.Command("namesrv kv list", namespace))
}

func kvPut(c *cli.Context) error {
	kv := api.KV{Namespace: c.Args().Get(0), Key: c.Args().Get(1), Value: c.Args().Get(2)}
	put := func(ctx context.Context, client *client.Client, _ *cli.Context) (any, string, error) {
		sentence := fmt.Sprintf("stored %s in %s", terminal.Cell(kv.Key), terminal.Cell(kv.Namespace))
		return kv, sentence, client.PutKV(ctx, kv.Namespace, kv.Key, kv.Value)
	}
	return previewKV(c, kv).run(c, cliutil.ChangeAction("namesrv kv list", put))
}

func kvDelete(c *cli.Context) error {
	return previewKVDelete(c, c.Args().Get(0), c.Args().Get(1)).run(c, deleteKey)
}

func deleteKey(c *cli.Context) error {
	args := c.Args().Slice()
	return cliutil.RunChange(c, func(ctx context.Context, client *client.Client) error {
		if err := client.DeleteKV(ctx, args[0], args[1]); err != nil {
			return cliutil.SuggestList(err, shell.Command("namesrv kv list", args[0]))
		}
		deleted := map[string]any{"namespace": args[0], "key": args[1], "deleted": true}
		return cliutil.Show(c, deleted, func(w io.Writer) {
			fmt.Fprintf(w, "deleted %s from %s\n", terminal.Cell(args[1]), terminal.Cell(args[0]))
		})
	})
}

// kvList prints all keys of a namespace, or all namespaces with the number of their keys.
func kvList(c *cli.Context) error {
	if c.Args().Present() {
		return cliutil.ListAction(func(client *client.Client, ctx context.Context) (map[string]string, error) {
			return client.ListKV(ctx, c.Args().First())
		}, func(w io.Writer, values map[string]string) { mapTable(w, []string{"KEY", "VALUE"}, values) })(c)
	}
	return cliutil.ListAction(func(client *client.Client, ctx context.Context) (map[string]int, error) {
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
	terminal.PrintColumns(w, heading, rows)
}

func countedKeys(keys, namespaces int) string {
	return terminal.Quantity(keys, "key", "keys") + " in " + terminal.Quantity(namespaces, "namespace", "namespaces")
}

func kvExport(c *cli.Context) error {
	file, err := cliutil.OutputArgument(c)
	if err != nil {
		return err
	}
	return cliutil.RunQuery(c, func(ctx context.Context, client *client.Client) error {
		all, err := client.AllKV(ctx)
		if err != nil {
			return err
		}
		text, err := json.MarshalIndent(map[string]any{"configTable": all}, "", "\t")
		if err != nil {
			return fmt.Errorf("cannot encode the export: %w", err)
		}
		if err := writeOutput(c, file, append(text, '\n'), 0o644); err != nil {
			return fmt.Errorf("cannot write the export: %w", err)
		}
		keys := 0
		for _, table := range all {
			keys += len(table)
		}
		shown := map[string]any{"file": file, "keys": keys, "namespaces": len(all)}
		return cliutil.Show(c, shown, func(w io.Writer) { fmt.Fprintf(w, "wrote %s\n", countedKeys(keys, len(all))) })
	})
}
