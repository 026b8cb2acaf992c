package wait

import (
	"context"
	"time"
)

// Sleep waits for the duration d. It returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// Tick waits until the clock reaches the next multiple of interval. It returns false if ctx ends first.
//
// Use it for frequent background checks, with an interval that divides a second. The checks then run together, and
// waking an idle process costs far more than any of them.
func Tick(ctx context.Context, interval time.Duration) bool { return Sleep(ctx, UntilTick(interval)) }

// UntilTick returns how long [Tick] would wait.
func UntilTick(interval time.Duration) time.Duration {
	now := time.Now()
	return interval - now.Sub(now.Truncate(interval))
}

// Until polls a condition at the given interval. It returns false if ctx ends before the condition holds.
func Until(ctx context.Context, interval time.Duration, holds func() bool) bool {
	for !holds() {
		if !Sleep(ctx, interval) {
			return false
		}
	}
	return true
}
