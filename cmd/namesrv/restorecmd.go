package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
)

func snapshotRestore(c *cli.Context) error {
	b, err := readBackup(c.Args().First())
	if err != nil {
		return fmt.Errorf("%w; nothing was changed", err)
	}
	return runChange(c, func(ctx context.Context, peer *client.Client) error {
		id := rand.Text()
		restored, err := peer.Restore(ctx, b.data, client.RestoreOptions{ID: id, Cluster: b.Cluster, Force: c.Bool(flagForce)})
		if err != nil {
			return explainRestore(id, err)
		}
		return b.showRestored(c, restored)
	})
}

func (b *backup) showRestored(c *cli.Context, restored api.Restored) error {
	shown := map[string]any{"file": b.File, "id": restored.ID, "addresses": restored.Addresses, "topics": b.Topics,
		"namespaces": b.Namespaces, "keys": b.keys, "restored": true, "routes_left_out": restored.RoutesLeftOut}
	return show(c, shown, func(w io.Writer) {
		fmt.Fprintf(w, "restored %s: %s, %s, %s\n", cell(b.File), quantity(b.Topics, "topic", "topics"),
			quantity(restored.Addresses, "broker address", "broker addresses"), countedKeys(b.keys, b.Namespaces))
		if restored.RoutesLeftOut {
			fmt.Fprintln(w, "The topics are too large to restore. Brokers that are running register them again within 30 seconds.")
		}
	})
}

// explainRestore adds advice to the error of "namesrv snapshot restore".
func explainRestore(id string, err error) error {
	if errors.Is(err, client.ErrNotTaken) || errors.Is(err, api.ErrNoLeader) {
		return fmt.Errorf("%w; nothing was changed", err)
	}
	var answered *api.Error
	if errors.As(err, &answered) && answered.Kind != api.KindTimeout && answered.Kind != api.KindInternal {
		return err // the server has refused the restore, so nothing was changed
	}
	// %v instead of %w hides the type of err. Otherwise, the caller would add its usual advice for this type, which is
	// wrong for a restore.
	return &exitError{exitTimeout, fmt.Errorf("it is not known whether the restore took effect (%v): run the same command again; this restore has the ID %s", err, id)}
}

// snapshotStatus shows what became of restores. The command exists for scripts of earlier releases.
func snapshotStatus(c *cli.Context) error {
	if err := cmp.Or(checkArguments(c), checkOutput(c)); err != nil { // prepare skips hidden commands
		return err
	}
	return runQuery(c, func(ctx context.Context, client *client.Client) error {
		state, err := client.RestoreState(ctx)
		if err != nil {
			return err
		}
		return show(c, state, func(w io.Writer) {
			printColumns(w, nil, [][]string{{"last restore", state.Restored}, {"under way", state.Running}, {"bytes of it", fmt.Sprint(state.Bytes)}})
		})
	})
}
