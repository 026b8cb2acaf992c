//go:build system || long

package faults

import (
	"context"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestLeaderHangsDuringASnapshot promises that two healthy peers elect a leader if the old one hangs while it sends a
// snapshot to one of them.
func TestLeaderHangsDuringASnapshot(t *testing.T) {
	c := harness.StartCluster(t)
	_, followers := harness.Leader(t, c)
	behind := followers[0]
	behind.Kill()
	leader, others := harness.Leader(t, c, behind)
	ctx := harness.Context(t, 2*time.Minute)
	if err := harness.OutgrowLog(ctx, leader, 32); err != nil {
		t.Fatal(err)
	}
	harness.Launch(t, behind)
	if err := behind.AwaitIncomingSnapshot(ctx); err != nil {
		t.Fatal(err)
	}
	harness.Signal(t, leader, syscall.SIGSTOP)
	began := time.Now()
	harness.Eventually(t, 30*time.Second, "a write at the healthy peers", func() error {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		return rocketmq.ErrorOf(rocketmq.Query(ctx, others[0].Client, rocketmq.PutKV(harness.Namespace, "key", "value")))
	})
	t.Logf("the next write succeeded after %v", harness.Since(began))
	harness.Signal(t, leader, syscall.SIGCONT)
	harness.AwaitReady(t, c.Nodes...)
}
