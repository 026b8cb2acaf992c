package rpc

import (
	"context"

	"github.com/hashicorp/raft"

	"namesrv/cluster/internal/errs"
)

// Await waits for a Raft future until ctx ends or stop is closed. onDone runs when the future completes, possibly after
// Await has returned. It can be nil.
func Await(ctx context.Context, stop <-chan struct{}, f raft.Future, onDone func()) error {
	done := make(chan error, 1)
	go func() {
		err := f.Error()
		if onDone != nil {
			onDone()
		}
		done <- err
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-stop:
		return errs.ErrStopped
	}
}
