package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/kit"
	"namesrv/internal/files"
)

const flagKeep = "keep"

// datedBackup is the time layout for the names of backups in a directory. These names sort by age.
const datedBackup = "namesrv-2006-01-02T150405Z.save"

func snapshotSave(c *cli.Context) error {
	file, err := saveTarget(c)
	if err != nil {
		return err
	}
	return kit.RunQuery(c, func(ctx context.Context, client *client.Client) error {
		data, err := client.SaveSnapshot(ctx)
		if err != nil {
			return err
		}
		saved, err := parseBackup(file, data)
		if err != nil {
			return err
		}
		if err := writeOutput(c, file, data, 0o600); err != nil {
			return fmt.Errorf("write the backup: %w", err)
		}
		if c.IsSet(flagKeep) {
			if err := deleteOldBackups(file, c.Int(flagKeep)); err != nil {
				return fmt.Errorf("%s is saved, but older backups are left: %w", file, err)
			}
		}
		return kit.Show(c, saved, saved.table)
	})
}

// writeOutput writes data to a file or to standard output. In the latter case, the rest of the command's output goes to
// standard error, so that it does not become part of the data.
func writeOutput(c *cli.Context, file string, data []byte, mode os.FileMode) error {
	if file != standardStream {
		return files.Replace(file, data, mode)
	}
	_, err := c.App.Writer.Write(data)
	c.App.Writer = c.App.ErrWriter
	return err
}

// saveTarget returns the path of the new backup, or standardStream. With --keep, it creates a missing directory.
func saveTarget(c *cli.Context) (string, error) {
	path := c.Args().First()
	switch {
	case c.IsSet(flagKeep):
		if c.Int(flagKeep) < 1 {
			return "", kit.Usagef(c, "--keep %d: it must be at least 1", c.Int(flagKeep))
		}
		if info, err := os.Stat(path); path == standardStream || path == "" || err == nil && !info.IsDir() {
			return "", kit.Usagef(c, "--keep: %q is not a directory", path)
		}
		if err := files.MkdirAll(path, 0o700); err != nil {
			return "", fmt.Errorf("create the backup directory: %w", err)
		}
		return filepath.Join(path, time.Now().UTC().Format(datedBackup)), nil
	case path != standardStream:
		return kit.OutputArgument(c)
	case kit.IsTerminal(c.App.Writer):
		return "", kit.Usagef(c, "FILE is -, but standard output is a terminal: redirect it to a file, and run kubectl exec or docker exec without -t")
	}
	return path, nil
}

// deleteOldBackups deletes dated backups beside the one that was just saved, until keep are left. That one always
// stays, even if a wrong clock has given later names to others.
func deleteOldBackups(saved string, keep int) error {
	dir := filepath.Dir(saved)
	entries, err := os.ReadDir(dir) // sorted by name
	if err != nil {
		return err
	}
	var others []string
	for _, entry := range entries {
		name := entry.Name()
		at, err := time.Parse(datedBackup, name) // Parse also accepts other forms, such as fractions of a second
		if err == nil && at.Format(datedBackup) == name && entry.Type().IsRegular() && name != filepath.Base(saved) {
			others = append(others, name)
		}
	}
	for _, name := range others[:max(0, len(others)-(keep-1))] {
		if err := os.Remove(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}
