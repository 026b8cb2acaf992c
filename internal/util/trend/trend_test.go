package trend

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// TestSeries runs a peer for three hours, with ten queries a second. It has one bad moment every half hour.
func TestSeries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r Recorder
		start := time.Now()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go r.Run(ctx, func() Sample {
			up := time.Since(start)
			s := Sample{Queries: 10 * uint64(up.Seconds()), Failures: uint64(up / (30 * time.Minute)), Clients: 5, Brokers: 3}
			if up%(30*time.Minute) == 3*Interval {
				s.Clients, s.Brokers = 900, 0
			}
			return s
		})
		for _, want := range []struct {
			up                            time.Duration
			points, seconds, failed, dips int
		}{{0, 0, 0, 0, 0}, {time.Minute, 12, 60, 0, 1}, {3*time.Hour + Interval, 61, 3600, 2, 2}} {
			synctest.Sleep(time.Until(start.Add(want.up)))
			got := want
			got.points, got.seconds, got.failed, got.dips = 0, 0, 0, 0
			for _, p := range r.Series().Points {
				got.points, got.seconds, got.failed = got.points+1, got.seconds+p.From-p.To, got.failed+int(p.Failures)
				if p.Clients == 900 && p.Brokers == 0 {
					got.dips++
				}
				if p.Queries != 10 {
					t.Errorf("after %s: %v queries a second, want 10", want.up, p.Queries)
				}
			}
			if got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		}
	})
}
