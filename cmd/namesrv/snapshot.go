package main

import (
	"context"
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/admin/client"
)

const snapshotTimeout = 5 * time.Minute

func snapshotCommand() *cli.Command {
	return &cli.Command{
		Name:  "snapshot",
		Usage: "save, inspect and restore backups",
		Description: "A backup holds topics, brokers, KV, the settings that all peers share, and a checksum.\n\n" +
			"Examples:\n  namesrv snapshot save /var/backups/namesrv.save\n  namesrv snapshot inspect /var/backups/namesrv.save",
		Subcommands: []*cli.Command{
			{
				Name: "save", Usage: "save topics, brokers, KV and shared settings to a file", ArgsUsage: "FILE",
				Description: "Any peer can be asked. The backup includes everything that was committed before. An existing file of\n" +
					"that name is replaced. Anything else than a regular file is refused.\n\n" +
					"Example:\n  namesrv snapshot save /var/backups/namesrv.save",
				Flags: clientFlagsWithin(snapshotTimeout), Action: snapshotSave,
			},
			{
				Name: "inspect", Usage: "check a backup and print what is in it; needs no server", ArgsUsage: "FILE",
				Description: "Example:\n  namesrv snapshot inspect /var/backups/namesrv.save",
				Flags:       []cli.Flag{outputFlag()}, Action: snapshotInspect,
			},
			{
				Name: "restore", Usage: "replace topics, brokers, KV and shared settings by those of a backup", ArgsUsage: "FILE",
				Description: "The members of the cluster and the settings of single peers stay. Running brokers register again what has\n" +
					"changed since the backup. Brokers that are gone expire after their timeout and 30 seconds. Exit code 4 means that\n" +
					"the outcome is unknown: run the same command again.\n\n" +
					"Example:\n  namesrv snapshot restore /var/backups/namesrv.save",
				Flags: clientFlagsWithin(snapshotTimeout,
					&cli.BoolFlag{Name: flagForce, Usage: "restore a backup of another cluster too"}),
				Action: snapshotRestore,
			},
			{
				Name: "status", Hidden: true, Usage: "show which restore took effect last, and which one the peer is working on",
				Description: "The last restore comes from the history of changes, so every peer knows it until the history is full. A KV table\n" +
					"that is too large for one log entry follows key by key, and can be incomplete if that restore has failed.\n\nExample:\n  namesrv snapshot status",
				Flags: clientFlags(), Action: snapshotStatus,
			},
		},
	}
}

func (b *backup) table(w io.Writer) {
	printColumns(w, nil, [][]string{
		{"file", b.File},
		{"size", number(b.Size)},
		{"saved", b.Saved.Format(time.RFC3339)},
		{"cluster", b.Cluster},
		{"log index", number(b.Index)},
		{"program", b.Program},
		{"topics", number(b.Topics)},
		{"queue entries", number(b.QueueEntries)},
		{"brokers", number(b.Brokers)},
		{"addresses", number(b.Addresses)},
		{"namespaces", number(b.Namespaces)},
		{"digest", b.Digest},
	})
}

func snapshotSave(c *cli.Context) error {
	file, err := outputArgument(c)
	if err != nil {
		return err
	}
	return runQuery(c, func(ctx context.Context, client *client.Client) error {
		data, err := client.SaveSnapshot(ctx)
		if err != nil {
			return err
		}
		saved, err := writeBackup(file, data)
		if err != nil {
			return err
		}
		return show(c, saved, saved.table)
	})
}

func snapshotInspect(c *cli.Context) error {
	b, err := readBackup(c.Args().First())
	if err != nil {
		return err
	}
	return show(c, b, b.table)
}
