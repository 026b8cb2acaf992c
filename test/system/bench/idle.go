package main

import (
	"cmp"
	"context"
	"time"
)

// measureIdle measures the CPU time of servers for one interval, and adds no load itself.
func measureIdle(ctx context.Context, f fleet, _ []table, s site, add addFunc) error {
	sleepUntil(ctx, time.Now().Add(leadIn))
	begin := time.Now()
	before, _, err := s.usage()
	if err != nil {
		return err
	}
	sleepUntil(ctx, begin.Add(f.interval))
	after, _, err := s.usage()
	if err := cmp.Or(ctx.Err(), err); err != nil {
		return err
	}
	addCPU(before, after, time.Since(begin), add)
	return nil
}
