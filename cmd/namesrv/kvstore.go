package main

import (
	"context"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/util/terminal"
)

// maxBatchBytes keeps a batch below [api.MaxBody], even if JSON needs six bytes for each of its bytes.
const maxBatchBytes = 128 << 10

// nextBatch returns the first entries that fit into one request. An entry above the limit is returned alone.
func nextBatch(entries []api.KV) []api.KV {
	size := 0
	for i, e := range entries {
		size += len(e.Namespace) + len(e.Key) + len(e.Value)
		isTooLarge := i > 0 && size > maxBatchBytes
		if i == api.MaxKVBatch || isTooLarge {
			return entries[:i]
		}
	}
	return entries
}

// storeEntries writes KV entries, and stops after the first batch in which a write fails.
func storeEntries(c *cli.Context, entries []api.KV) error {
	progress := terminal.NewProgress(c.App.ErrWriter, "storing keys", len(entries))
	defer progress.Clear()
	for stored := 0; stored < len(entries); progress.Set(stored) {
		count, failed, err := storeBatch(c, nextBatch(entries[stored:]))
		if stored += count; err != nil {
			return importStopped(stored, len(entries), failed, err)
		}
	}
	return nil
}

// storeBatch returns how many entries were stored and, after an error, the first one that was not. --timeout applies to
// each batch, not to the whole import.
func storeBatch(c *cli.Context, batch []api.KV) (stored int, failed api.KV, err error) {
	failed = batch[0]
	err = cliutil.RunChange(c, func(ctx context.Context, peer *client.Client) (first error) {
		var errs []error
		if len(batch) == 1 { // it may be too large for the body of a batch
			errs = []error{peer.PutKV(ctx, batch[0].Namespace, batch[0].Key, batch[0].Value)}
		} else {
			errs, first = peer.PutKVBatch(ctx, batch)
		}
		for i, err := range errs {
			if err == nil {
				stored++
			} else if first == nil {
				failed, first = batch[i], err
			}
		}
		return first
	})
	return stored, failed, err
}
