package harness

import (
	"context"
	"fmt"
	"testing"
	"time"
)

const pollInterval = 20 * time.Millisecond

// Poll calls a function repeatedly until it returns nil. If ctx ends first, Poll returns the error of the last call
// that finished before the deadline, because a later call may have failed only for lack of time.
func Poll(ctx context.Context, try func() error) error {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	deadline, hasDeadline := ctx.Deadline()
	var cause error
	for {
		err := try()
		if err == nil {
			return nil
		}
		if isInTime := !hasDeadline || time.Now().Before(deadline); isInTime || cause == nil {
			cause = err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", ctx.Err(), cause)
		}
	}
}

// Eventually calls a function repeatedly until it returns nil. It fails the test if this takes longer than the limit.
func Eventually(t *testing.T, limit time.Duration, what string, try func() error) {
	t.Helper()
	if err := Poll(Context(t, limit), try); err != nil {
		t.Fatalf("%s: not within %v: %v", what, limit, err)
	}
}

// Context returns a context that ends after the given time or with the test.
func Context(t *testing.T, limit time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	t.Cleanup(cancel)
	return ctx
}

// Sleep pauses the test because the tested scenario needs this time, for example until the timeout of a broker has
// passed. To wait for a result, use [Eventually].
func Sleep(t *testing.T, d time.Duration) {
	t.Helper()
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-t.Context().Done():
	}
}

// Since is like [time.Since], but rounds the result for log messages.
func Since(begin time.Time) time.Duration { return time.Since(begin).Round(time.Millisecond) }

// sleep waits for some time or until ctx ends.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
