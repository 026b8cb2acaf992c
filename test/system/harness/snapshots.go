package harness

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// OutgrowLog writes to a leader until it has taken two more snapshots. It has then deleted its older log entries, so a
// peer that was down meanwhile needs a snapshot. The written values stay in the tables, and take the given size.
func OutgrowLog(ctx context.Context, leader *Node, megabytes int) error {
	before, value := leader.snapshots("*[0-9]"), strings.Repeat("x", 1<<20)
	isOld := func(name string) bool { return slices.Contains(before, name) }
	for i := 0; ; i++ {
		if len(slices.DeleteFunc(leader.snapshots("*[0-9]"), isOld)) >= 2 {
			break
		}
		put := rocketmq.PutKV("ballast", strconv.Itoa(i%megabytes), strconv.Itoa(i)+value)
		if err := Poll(ctx, func() error { return rocketmq.ErrorOf(rocketmq.Query(ctx, leader.Client, put)) }); err != nil {
			return fmt.Errorf("write value %d: %w", i, err)
		}
	}
	// The log is shortened just after the snapshot has appeared. These writes wait for the same file.
	for i := range 10 {
		put := rocketmq.PutKV("ballast", "last", strconv.Itoa(i))
		if err := Poll(ctx, func() error { return rocketmq.ErrorOf(rocketmq.Query(ctx, leader.Client, put)) }); err != nil {
			return err
		}
	}
	return nil
}

// AwaitIncomingSnapshot returns as soon as the server has begun to write a snapshot.
func (n *Node) AwaitIncomingSnapshot(ctx context.Context) error {
	before := n.snapshots("*.tmp")
	tick := time.NewTicker(time.Millisecond) // on loopback, the whole transfer takes less than the interval of Poll
	defer tick.Stop()
	for !slices.ContainsFunc(n.snapshots("*.tmp"), func(name string) bool { return !slices.Contains(before, name) }) {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("%s gets no snapshot: %w", n.ID, ctx.Err())
		}
	}
	return nil
}

// snapshots returns the folders of the server's snapshots whose names match a pattern.
func (n *Node) snapshots(pattern string) []string {
	names, _ := filepath.Glob(filepath.Join(n.DataDir(), "snapshots", pattern)) // fails only for a malformed pattern
	return names
}
