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

// Until polls a condition at the given interval. It returns false if ctx ends before the condition holds.
func Until(ctx context.Context, interval time.Duration, holds func() bool) bool {
	for !holds() {
		if !Sleep(ctx, interval) {
			return false
		}
	}
	return true
}
