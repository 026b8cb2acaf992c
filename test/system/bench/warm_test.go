package main

import (
	"testing"
	"time"
)

func TestWarmUpEndsWhenTheCostStopsFalling(t *testing.T) {
	for name, c := range map[string]struct {
		least time.Duration
		costs []time.Duration // one for each second; the warm-up must end with the last
	}{
		"warm from the start":      {0, []time.Duration{100, 100}},
		"falling":                  {0, []time.Duration{200, 150, 110, 100, 99}},
		"a step after equal costs": {3 * time.Second, []time.Duration{200, 200, 100, 105}},
	} {
		w := warmUp{least: c.least}
		for i, cost := range c.costs {
			if w.add(cost, time.Second); w.isOver != (i == len(c.costs)-1) {
				t.Errorf("%s: after %v, the warm-up is over: %v", name, c.costs[:i+1], w.isOver)
			}
		}
	}
}
