package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"slices"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/kit"
	"namesrv/findings"
	"namesrv/format1"
	"namesrv/fsm"
	"namesrv/internal/files"
	"namesrv/internal/input"
	"namesrv/remoting/protocol"
	"namesrv/server/kvfile"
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
				Flags:       kit.ClientFlags(), Action: kit.PrintAction(kit.RunQuery, kvGet, func(w io.Writer, kv api.KV) { kit.PrintValue(w, kv.Value) }),
			},
			{
				Name: "put", Usage: "set the value of a key", ArgsUsage: "NAMESPACE KEY VALUE",
				Description: "If the value begins with two hyphens, put \"--\" before it so that it is not parsed as a\n" +
					"flag.\n\n" +
					"Example:\n  namesrv kv put ORDER_TOPIC_CONFIG TopicA broker-a:8",
				Flags: kit.ClientFlags(yesFlag()), Action: withKVOrderCheck(kit.ChangeAction("namesrv kv list", kvPut)),
			},
			{
				Name: "delete", Usage: "delete a key", ArgsUsage: "NAMESPACE KEY",
				Description: "The exit code is 1 if the key does not exist.\n\nExample:\n  namesrv kv delete ORDER_TOPIC_CONFIG TopicA",
				Flags:       kit.ClientFlags(yesFlag()), Action: withKVOrderCheck(kvDelete),
			},
			{
				Name: "list", Usage: "list all namespaces, or all keys in a namespace", ArgsUsage: "[NAMESPACE]",
				Description: "Examples:\n  namesrv kv list\n  namesrv kv list ORDER_TOPIC_CONFIG -o json",
				Flags:       kit.ClientFlags(), Action: kvList,
			},
			{
				Name: "import", Usage: "import keys from a backup or an Apache NameServer kvConfig.json", ArgsUsage: "FILE",
				Description: "Keys in the file are overwritten, and all others are kept. A backup's drains are skipped. The\n" +
					"whole file is validated first: if any entry is invalid, nothing is imported. Null values are\n" +
					"skipped with a warning. If FILE is -, it is read from standard input.\n\n" +
					"Examples:\n  namesrv kv import kvConfig.json\n  namesrv kv import /var/backups/namesrv.save",
				Flags: kit.ClientFlags(yesFlag()), Action: kvImport,
			},
			{
				Name: "export", Usage: "export all keys in the Apache NameServer's kvConfig.json format", ArgsUsage: "FILE",
				Description: "If FILE already exists, it must be a regular file, and it is overwritten. If FILE is -,\n" +
					"the keys are written to standard output and the summary to standard error.\n\n" +
					"Example:\n  namesrv kv export kvConfig.json",
				Flags: kit.ClientFlags(), Action: kvExport,
			},
		},
	}
}

func kvGet(ctx context.Context, client *client.Client, c *cli.Context) (api.KV, error) {
	namespace, key := c.Args().Get(0), c.Args().Get(1)
	kv, err := client.GetKV(ctx, namespace, key)
	return kv, kit.SuggestSimilar(err, key, func() []string {
		values, _ := client.ListKV(ctx, namespace) // ignore this error: without the list of keys, the user still gets the original error, but no similar key
		return slices.Sorted(maps.Keys(values))
	}, findings.Command("namesrv kv list", namespace))
}

func kvPut(ctx context.Context, client *client.Client, c *cli.Context) (any, string, error) {
	kv := api.KV{Namespace: c.Args().Get(0), Key: c.Args().Get(1), Value: c.Args().Get(2)}
	return kv, fmt.Sprintf("stored %s in %s", kit.Cell(kv.Key), kit.Cell(kv.Namespace)), client.PutKV(ctx, kv.Namespace, kv.Key, kv.Value)
}

func kvDelete(c *cli.Context) error {
	args := c.Args().Slice()
	return kit.RunChange(c, func(ctx context.Context, client *client.Client) error {
		if err := client.DeleteKV(ctx, args[0], args[1]); err != nil {
			return kit.SuggestList(err, findings.Command("namesrv kv list", args[0]))
		}
		deleted := map[string]any{"namespace": args[0], "key": args[1], "deleted": true}
		return kit.Show(c, deleted, func(w io.Writer) { fmt.Fprintf(w, "deleted %s from %s\n", kit.Cell(args[1]), kit.Cell(args[0])) })
	})
}

// kvList prints all keys of a namespace, or all namespaces with the number of their keys.
func kvList(c *cli.Context) error {
	if c.Args().Present() {
		return kit.ListAction(func(client *client.Client, ctx context.Context) (map[string]string, error) {
			return client.ListKV(ctx, c.Args().First())
		}, func(w io.Writer, values map[string]string) { mapTable(w, []string{"KEY", "VALUE"}, values) })(c)
	}
	return kit.ListAction(func(client *client.Client, ctx context.Context) (map[string]int, error) {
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
	kit.PrintColumns(w, heading, rows)
}

func countedKeys(keys, namespaces int) string {
	return kit.Quantity(keys, "key", "keys") + " in " + kit.Quantity(namespaces, "namespace", "namespaces")
}

func kvImport(c *cli.Context) error {
	args := c.Args().Slice()
	if args[0] == standardStream && kit.ReadsTerminal(c) {
		return kit.Usagef(c, "FILE is -, but standard input is a terminal: redirect it from a file")
	}
	file, entries, err := readKVFile(args[0], c.App.Reader)
	if err != nil {
		return fmt.Errorf("%s: nothing was changed: %w", args[0], err)
	}
	if len(file.Nulls) > 0 {
		warnf(c, "skipping %s: %s", kit.Quantity(len(file.Nulls), "null value", "null values"),
			joinTopics(file.Nulls, maxNamedTopics))
	}
	return checkKVOrder(c, entries...).run(c, func(c *cli.Context) error { return putEntries(c, entries, len(file.Tables)) })
}

func putEntries(c *cli.Context, entries []api.KV, namespaces int) error {
	for stored, e := range entries {
		err := kit.RunChange(c, func(ctx context.Context, client *client.Client) error { // --timeout applies to each key, not to the whole import
			return client.PutKV(ctx, e.Namespace, e.Key, e.Value)
		})
		if err != nil {
			return importStopped(stored, entries, err)
		}
	}
	shown := map[string]any{"file": c.Args().First(), "keys": len(entries), "namespaces": namespaces}
	return kit.Show(c, shown, func(w io.Writer) { fmt.Fprintf(w, "stored %s\n", countedKeys(len(entries), namespaces)) })
}

// readKVFile reads a backup or a kvConfig.json. It returns an error if any entry is invalid, because an import that
// stops halfway would leave a mixture of old and new values. It sorts the entries by namespace and key.
func readKVFile(path string, stdin io.Reader) (file kvfile.File, entries []api.KV, err error) {
	switch file, err = readKVSource(path, stdin); {
	case errors.Is(err, protocol.ErrBody):
		return file, nil, fmt.Errorf("it is not a kvConfig.json in Apache format: %w", err)
	case err != nil:
		return file, nil, err
	case file.Tables == nil:
		return file, nil, errors.New(`it is not a kvConfig.json in Apache format: the "configTable" object is missing`)
	}
	for _, namespace := range slices.Sorted(maps.Keys(file.Tables)) {
		for _, key := range slices.Sorted(maps.Keys(file.Tables[namespace])) {
			entry := api.KV{Namespace: namespace, Key: key, Value: file.Tables[namespace][key]}
			if err := checkKV(entry); err != nil {
				return file, nil, fmt.Errorf("%s cannot be stored: %w", nameOf(entry), err)
			}
			entries = append(entries, entry)
		}
	}
	return file, entries, nil
}

func readKVSource(path string, from io.Reader) (kvfile.File, error) {
	if path != standardStream {
		file, err := os.Open(path) // only once, because it may be a pipe
		if err != nil {
			return kvfile.File{}, err
		}
		defer file.Close()
		from = file
	}
	r := bufio.NewReader(from)
	begin, _ := r.Peek(12)                                                         // only the signature, so that a backup with a damaged header is still reported as a backup
	if format1.IsBackup(begin) || bytes.Contains(begin, []byte("\n\x0enamesrv")) { // the encoded fsmpb.Header.Kind
		return readBackupKV(r)
	}
	raw, err := files.ReadAll(r, kvfile.MaxBytes)
	if err != nil {
		return kvfile.File{}, err
	}
	if len(raw) == 0 && path == standardStream {
		return kvfile.File{}, errEmptyStdin
	}
	text, err := input.Text(raw)
	if err != nil {
		return kvfile.File{}, err
	}
	return kvfile.Parse(text)
}

func readBackupKV(r io.Reader) (kvfile.File, error) {
	data, err := files.ReadAll(r, maxBackup)
	if err != nil {
		return kvfile.File{}, err
	}
	saved, _, err := readTables(data, fsm.DefaultOptions(), math.MaxInt64)
	if err != nil {
		return kvfile.File{}, fmt.Errorf("%w: %w", errNoBackup, err)
	}
	tables := make(map[string]map[string]string)
	for ns := range saved.Namespaces() {
		tables[ns.Name] = maps.Collect(ns.All())
	}
	delete(tables, fsm.DrainNamespace) // an old drain would take a running broker out of service
	return kvfile.File{Tables: tables}, nil
}

// checkKV returns an error if a server would refuse to store this KV entry.
func checkKV(e api.KV) error {
	const overhead = 32 // maximum number of bytes that a log entry needs besides namespace, key and value
	if size := len(fsm.EncodePutKV(e.Namespace, e.Key, e.Value)) + overhead; size > fsm.MaxCommand {
		return fmt.Errorf("its log entry would be %d bytes, more than the limit of %d", size, fsm.MaxCommand)
	}
	return client.CheckKV(e.Namespace, e.Key, e.Value)
}

// nameOf returns namespace and key of a KV entry for an error message. It shortens long names.
func nameOf(e api.KV) string {
	return fmt.Sprintf("key %.120q of namespace %.120q", e.Key, e.Namespace)
}

// importStopped returns the error for an incomplete import of KV entries. The message says how many
// entries were stored and whether to repeat the import.
func importStopped(stored int, entries []api.KV, err error) error {
	if kit.IsUsage(err) {
		return err
	}
	repeat := ""
	for _, temporary := range []error{api.ErrNoLeader, client.ErrUnreachable, context.DeadlineExceeded, context.Canceled} {
		if errors.Is(err, temporary) {
			repeat = " (run the import again to store the rest)"
		}
	}
	return fmt.Errorf("%d of %s stored%s: %s: %w", stored, kit.Quantity(len(entries), "key is", "keys are"), repeat, nameOf(entries[stored]), err)
}

func kvExport(c *cli.Context) error {
	file, err := kit.OutputArgument(c)
	if err != nil {
		return err
	}
	return kit.RunQuery(c, func(ctx context.Context, client *client.Client) error {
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
		return kit.Show(c, shown, func(w io.Writer) { fmt.Fprintf(w, "wrote %s\n", countedKeys(keys, len(all))) })
	})
}
