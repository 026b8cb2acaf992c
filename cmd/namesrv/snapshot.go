package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/kit"
	"namesrv/format1"
	"namesrv/fsm"
	"namesrv/internal/files"
)

const (
	snapshotTimeout = 5 * time.Minute
	standardStream  = "-" // as FILE, it means standard input or standard output
)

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
					"that name is replaced. Anything else than a regular file is refused. If FILE is -, the backup goes to standard\n" +
					"output, and its description to standard error.\n\n" +
					"With --keep, FILE is an existing directory. The backup gets a name such as namesrv-2026-01-31T020000Z.save, with the\n" +
					"time in UTC. When it is complete, the oldest files with such names are deleted.\n\n" +
					"Examples:\n  namesrv snapshot save /var/backups/namesrv.save\n  namesrv snapshot save - > namesrv.save\n  namesrv snapshot save /var/backups/namesrv --keep 14",
				Flags: kit.ClientFlagsWithin(snapshotTimeout,
					&cli.IntFlag{Name: flagKeep, Usage: "save into a directory, and keep the newest `N` backups there", DefaultText: "none"}),
				Action: snapshotSave,
			},
			{
				Name: "inspect", Usage: "check a backup and print what is in it; needs no server", ArgsUsage: "FILE",
				Description: "If FILE is -, the backup comes from standard input.\n\nExample:\n  namesrv snapshot inspect /var/backups/namesrv.save",
				Flags:       []cli.Flag{kit.OutputFlag()}, Action: snapshotInspect,
			},
			{
				Name: "restore", Usage: "replace topics, brokers, KV and shared settings by those of a backup", ArgsUsage: "FILE",
				Description: "Shows what is lost, changed and added, and does not ask. To see that beforehand, use --dry-run.\n" +
					"If FILE is -, the backup comes from standard input.\n\n" +
					"The members of the cluster, the access policy and the settings of single peers stay. Running brokers register again\n" +
					"what has changed since the backup. Brokers that are gone expire after their timeout and a minute. Exit code 4\n" +
					"means that the outcome is unknown: run the same command again.\n\n" +
					"Examples:\n  namesrv snapshot restore /var/backups/namesrv.save --dry-run\n  namesrv snapshot restore /var/backups/namesrv.save",
				Flags: kit.ClientFlagsWithin(snapshotTimeout,
					&cli.BoolFlag{Name: flagForce, Usage: "restore a backup of another cluster too"},
					&cli.BoolFlag{Name: kit.FlagDryRun, Usage: "only show what would be lost, changed and added"}),
				Action: snapshotRestore,
			},
			{
				Name: "status", Hidden: true, Usage: "show which restore took effect last, and which one the peer is working on",
				Description: "The last restore comes from the history of changes, so every peer knows it until the history is full. A KV table\n" +
					"that is too large for one log entry follows key by key, and can be incomplete if that restore has failed.\n\nExample:\n  namesrv snapshot status",
				Flags: kit.ClientFlags(), Action: snapshotStatus,
			},
		},
	}
}

func (b *backup) table(w io.Writer) {
	kit.PrintColumns(w, nil, [][]string{
		{"file", b.File},
		{"size", kit.Number(b.Size)},
		{"saved", b.Saved.Format(time.RFC3339)},
		{"cluster", b.Cluster},
		{"log index", kit.Number(b.Index)},
		{"program", b.Program},
		{"topics", kit.Number(b.Topics)},
		{"queue entries", kit.Number(b.QueueEntries)},
		{"brokers", kit.Number(b.Brokers)},
		{"addresses", kit.Number(b.Addresses)},
		{"namespaces", kit.Number(b.Namespaces)},
		{"digest", b.Digest},
	})
}

func snapshotInspect(c *cli.Context) error {
	b, err := readBackup(c)
	if err != nil {
		return err
	}
	return kit.Show(c, b, b.table)
}

// snapshotStatus shows what became of restores. The command exists for scripts of earlier releases.
func snapshotStatus(c *cli.Context) error {
	if err := cmp.Or(checkArguments(c), kit.CheckOutput(c)); err != nil { // prepare skips hidden commands
		return err
	}
	return kit.RunQuery(c, func(ctx context.Context, client *client.Client) error {
		state, err := client.RestoreState(ctx)
		if err != nil {
			return err
		}
		return kit.Show(c, state, func(w io.Writer) {
			kit.PrintColumns(w, nil, [][]string{{"last restore", state.Restored}, {"under way", state.Running}, {"bytes of it", fmt.Sprint(state.Bytes)}})
		})
	})
}

// maxBackup is the size of the largest backup file that commands read, in bytes. A server does not
// accept a larger one.
const maxBackup = 1 << 30

// errNoBackup means that a file is not a valid backup.
var errNoBackup = errors.New("no backup that could be used")

// backup is a backup file that was read and checked. Package fsm defines the format. The commands "namesrv snapshot save"
// and "namesrv snapshot inspect" print the exported fields as JSON.
type backup struct {
	File         string    `json:"file"`
	Cluster      string    `json:"cluster"` // UUID of the cluster
	Index        uint64    `json:"index"`   // the backup includes all log entries up to this index
	Saved        time.Time `json:"saved"`   // time of the backup, by the clock of the peer that created it
	Program      string    `json:"program"` // program version of the peer that created the backup
	Size         int       `json:"size"`    // size of the backup file in bytes
	Topics       int       `json:"topics"`
	QueueEntries int       `json:"queue_entries"` // number of pairs of topic and broker name
	Brokers      int       `json:"brokers"`
	Addresses    int       `json:"addresses"`
	Namespaces   int       `json:"namespaces"`
	Digest       string    `json:"digest"` // hash of the content; it is equal for two clusters with the same data

	data []byte // complete content of the backup file
	keys int    // number of KV entries
}

// readBackup reads the backup that the argument of a command names, and checks all of its content.
func readBackup(c *cli.Context) (*backup, error) {
	path := c.Args().First()
	if path == standardStream {
		if kit.ReadsTerminal(c) {
			return nil, kit.Usagef(c, "FILE is -, but standard input is a terminal: redirect it from a backup")
		}
		return readBackupFrom(path, c.App.Reader)
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return readBackupFrom(path, file)
}

func readBackupFrom(path string, file io.Reader) (*backup, error) {
	r := bufio.NewReaderSize(file, fsm.MaxHeader)
	begin, err := r.Peek(fsm.MaxHeader)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if len(begin) == 0 && path == standardStream {
		return nil, fmt.Errorf("%w: standard input is empty (kubectl exec and docker exec need -i)", errNoBackup)
	}
	// Check the header before reading the rest of the file. Otherwise, the program would read much useless data if the
	// user names an endless device such as /dev/zero.
	if _, err := fsm.ReadOrigin(bytes.NewReader(begin)); err != nil && !format1.IsBackup(begin) {
		return nil, fmt.Errorf("%s: %w: %w", path, errNoBackup, err)
	}
	data, err := files.ReadAll(r, maxBackup)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %w", path, errNoBackup, err)
	}
	b, err := parseBackup(path, data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return b, nil
}

func parseBackup(path string, file []byte) (*backup, error) {
	tables, from, err := readTables(file, fsm.DefaultOptions(), math.MaxInt64)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNoBackup, err)
	}
	counts := tables.Counts()
	b := &backup{File: path, Cluster: from.Cluster, Index: from.Index, Saved: time.Unix(from.Saved, 0).UTC(), Program: from.Program,
		Size: len(file), data: file, Topics: counts.Topics, QueueEntries: counts.QueueEntries, Brokers: counts.Brokers,
		Addresses: counts.Addresses, Namespaces: counts.Namespaces}
	for namespace := range tables.Namespaces() {
		b.keys += namespace.Len()
	}
	b.Digest, err = tables.Digest()
	return b, err
}
