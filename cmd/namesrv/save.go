package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/urfave/cli/v2"

	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/fsm"
	"namesrv/internal/backups"
	"namesrv/internal/util/files"
	"namesrv/internal/util/terminal"
)

const flagKeep = "keep"

func snapshotSave(c *cli.Context) error {
	file, err := saveTarget(c)
	if err != nil {
		return err
	}
	return cliutil.RunQuery(c, func(ctx context.Context, client *client.Client) error {
		data, err := client.SaveSnapshot(ctx)
		if err != nil {
			return err
		}
		saved, err := parseBackup(file, data)
		if err != nil {
			return err
		}
		if c.IsSet(flagKeep) {
			saved.File, err = saveAndRotate(file, saved, c.Int(flagKeep))
		} else {
			err = saveAs(c, file, saved)
		}
		if err != nil {
			return err
		}
		return cliutil.Show(c, saved, saved.table)
	})
}

// saveAs writes a backup to a file or to standard output.
func saveAs(c *cli.Context, file string, b *backup) error {
	if file != standardStream && !c.Bool(flagForce) {
		if err := checkOverwrite(file, b.Cluster); err != nil {
			return fmt.Errorf("%s was not overwritten: %w; choose another file name, or add --force", file, err)
		}
	}
	if err := writeOutput(c, file, b.data, 0o600); err != nil {
		return fmt.Errorf("cannot write the backup: %w", err)
	}
	return nil
}

// checkOverwrite returns an error unless a file is missing, empty or a backup of the given cluster. After a data loss,
// a scheduled command would otherwise replace the only backup with one of the new, empty cluster.
func checkOverwrite(path, cluster string) error {
	info, err := os.Stat(path)
	if isEmpty := err == nil && info.Size() == 0; isEmpty || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	from, err := fsm.ReadOrigin(bufio.NewReader(file))
	switch {
	case err != nil:
		return errors.New("it is not a backup of this cluster, or its header cannot be read")
	case from.Cluster != cluster:
		return fmt.Errorf("it is a backup of cluster %q, but this is cluster %q", from.Cluster, cluster)
	}
	return nil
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

// saveTarget returns the path of the new backup, or standardStream. With --keep, it returns the directory, which
// it creates if needed.
func saveTarget(c *cli.Context) (string, error) {
	path := c.Args().First()
	switch {
	case c.IsSet(flagKeep):
		if c.Int(flagKeep) < 1 {
			return "", cliutil.Usagef(c, "--keep %d: it must be at least 1", c.Int(flagKeep))
		}
		if info, err := os.Stat(path); path == standardStream || path == "" || err == nil && !info.IsDir() {
			return "", cliutil.Usagef(c, "--keep: %q is not a directory", path)
		}
		if err := backups.CheckDir(path); err != nil {
			return "", fmt.Errorf("cannot create the backup directory: %w", err)
		}
		if err := files.MkdirAll(path, 0o700); err != nil {
			return "", fmt.Errorf("cannot create the backup directory: %w", err)
		}
		return path, nil
	case path != standardStream:
		return cliutil.OutputArgument(c)
	}
	return path, refuseTerminalOutput(c)
}

// refuseTerminalOutput returns an error if standard output is a terminal, which would corrupt binary data.
func refuseTerminalOutput(c *cli.Context) error {
	if terminal.IsOutput(c.App.Writer) {
		return cliutil.Usagef(c, "FILE is -, but standard output is a terminal: redirect it to a file, "+
			"and run kubectl exec or docker exec without -t")
	}
	return nil
}

// saveAndRotate adds a backup to a directory, deletes its cluster's oldest ones, and returns the path of the new file.
func saveAndRotate(path string, b *backup, keep int) (string, error) {
	dir := backups.Dir{Path: path, Cluster: b.Cluster}
	at, err := dir.Save(func(to io.Writer) error {
		_, err := to.Write(b.data)
		return err
	})
	if err != nil {
		return "", fmt.Errorf("cannot write the backup: %w", err)
	}
	if err := dir.Rotate(at, keep); err != nil {
		return "", fmt.Errorf("%s was saved, but older backups could not be deleted: %w", dir.File(at), err)
	}
	return dir.File(at), nil
}
