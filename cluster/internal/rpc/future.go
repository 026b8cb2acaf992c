package rpc

import (
	"context"

	"github.com/hashicorp/raft"

	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/health"
)

// Await starts an operation of the leader's Raft instance, and waits for it until ctx ends, the node stops or its disk
// fails. While a write hangs, even start can block. onDone runs when the operation completes, possibly after Await has
// returned. It can be nil.
func Await(ctx context.Context, disk *health.Disk, start func() raft.Future, onDone func()) error {
	working, done := disk.Working(), make(chan error, 1)
	go func() {
		err := start().Error()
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
	case <-working.Done():
		if disk.IsSuspended() {
			return errs.ErrLeaderDisk
		}
		return errs.ErrStopped
	}
}
