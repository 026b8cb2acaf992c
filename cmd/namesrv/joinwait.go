package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/internal/membership"
	"namesrv/internal/visible"
)

const (
	joinPause   = time.Second     // time between two attempts to add a peer that cannot be reached
	joinReserve = 2 * time.Second // an attempt needs this much more time than the slowest one before it
)

// joinWhenReachable adds a peer, and tries again while the leader cannot reach it. It gives up shortly before the deadline
// of ctx, because an attempt that is cut off would end with an unknown outcome instead of the refusal.
func joinWhenReachable(ctx context.Context, c *cli.Context, peer *client.Client, req membership.JoinRequest) (membership.Change, error) {
	deadline, _ := ctx.Deadline()
	var slowest time.Duration
	for first := true; ; first = false {
		began := time.Now()
		joined, err := peer.Join(ctx, req)
		slowest = max(slowest, time.Since(began))
		refusal, ok := errors.AsType[*api.Error](err)
		if !ok || !refusal.Unreachable || time.Until(deadline) < joinPause+slowest+joinReserve {
			return joined, err
		}
		if first {
			fmt.Fprintf(c.App.ErrWriter, "namesrv: waiting up to %s for %s: %s\n", time.Until(deadline).Round(time.Second), visible.Text(req.ID), visible.Text(refusal.Message))
		}
		select {
		case <-time.After(joinPause):
		case <-ctx.Done():
			return joined, err
		}
	}
}
