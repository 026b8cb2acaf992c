package doctor

import (
	"context"
	"time"

	"namesrv/internal/toolkit/web"
)

// Recent is like Latest, but waits for the next check if the latest one ended more than maxAge ago. If ctx ends first,
// it returns the older result, and the check continues.
func (d *Doctor) Recent(ctx context.Context, maxAge time.Duration) *web.Diagnosis {
	stored := *d.stored.Load()
	if last := d.Latest(maxAge); last != nil && time.Since(last.Input.Now) <= maxAge {
		return last
	}
	select {
	case <-stored:
	case <-ctx.Done():
	}
	return d.last.Load()
}

// store publishes the result of a check.
func (d *Doctor) store(result *web.Diagnosis) {
	d.last.Store(result)
	close(*d.stored.Swap(new(make(chan struct{}))))
}
