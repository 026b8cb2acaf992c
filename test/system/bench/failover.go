package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	failovers     = 11 // number of times that the leader of a cluster is killed
	failoverLimit = time.Minute
)

// measureFailover kills the leader of a cluster of three peers, and measures how long the cluster accepts no writes. If
// the flag --against names another build of the name server, it measures that build, too.
func measureFailover(ctx context.Context, o options, dir string, r *results) error {
	if !o.isSelected(rowKill) {
		return nil
	}
	builds := map[string]string{leader: o.binary}
	if o.other != "" {
		builds[otherLeader] = o.other
	}
	for name, binary := range builds {
		progress("%s: killing it %d times", name, failovers)
		if err := failoversOf(ctx, binary, dir, func(took time.Duration) { r.add(rowKill, name, float64(took.Milliseconds())) }); err != nil {
			return fmt.Errorf("kill the %s: %w", name, err)
		}
	}
	return nil
}

func failoversOf(ctx context.Context, binary, dir string, add func(time.Duration)) error {
	dir, err := os.MkdirTemp(dir, "run-")
	if err != nil {
		return err
	}
	c, err := harness.NewCluster(binary, dir, 3)
	if err != nil {
		return err
	}
	defer c.Kill()
	if err := c.Start(ctx); err != nil {
		return err
	}
	for range failovers {
		took, err := timeFailover(ctx, c)
		if err != nil {
			return err
		}
		add(took)
	}
	return nil
}

// timeFailover kills the leader and returns how long it takes until a follower acknowledges a write. Then it starts the
// killed peer again.
func timeFailover(ctx context.Context, c *harness.Cluster) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, failoverLimit)
	defer cancel()
	killed, others, err := harness.FindLeader(ctx, c.Nodes)
	if err != nil {
		return 0, err
	}
	write := func() error {
		return rocketmq.ErrorOf(rocketmq.Query(ctx, others[0].Client, rocketmq.PutKV(kvNamespace, "failover", "value")))
	}
	if err := write(); err != nil {
		return 0, err
	}
	begin := time.Now()
	killed.Kill()
	if err := harness.Poll(ctx, write); err != nil {
		return 0, err
	}
	took := time.Since(begin)
	if err := killed.Start(ctx); err != nil {
		return 0, err
	}
	return took, c.AwaitReady(ctx)
}
