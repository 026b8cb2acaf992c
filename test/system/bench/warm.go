package main

import (
	"cmp"
	"context"
	"fmt"
	"time"
)

// Shortest times under load before a measurement of the Apache name server counts. Its cost falls in steps while Java
// compiles its code, so that two equal measurements prove nothing before these times.
const (
	stockWarmLoad   = 20 * time.Second // for each kind of load
	stockWarmFleet  = 150 * time.Second
	stockWarmBursts = 180 * time.Second
)

// stillFalling is the share of the lowest earlier cost below which a measurement shows that a server is not warm yet.
const stillFalling = 0.97

// warmUp follows the cost of a server under one load, until the cost has stopped falling.
type warmUp struct {
	least  time.Duration // the server is not warm before this time under load
	spent  time.Duration
	lowest time.Duration // lowest cost so far; 0 before the first measurement
	isOver bool
}

// add takes a measurement that does not count. cost is the processor time for an amount of work that is always the same.
func (w *warmUp) add(cost, took time.Duration) {
	w.spent += took
	w.isOver = w.lowest > 0 && w.spent >= w.least && float64(cost) >= stillFalling*float64(w.lowest)
	if w.lowest == 0 || cost < w.lowest {
		w.lowest = max(cost, 1)
	}
}

// warmAll puts each load on each server in turns, until the processor time per answer has stopped falling everywhere.
func warmAll(ctx context.Context, o options, targets []*target) error {
	for isCold := !o.quick; isCold; {
		isCold = false
		for _, w := range o.workloads() {
			for _, t := range targets {
				if g := t.generators[w.name]; g != nil {
					if err := cmp.Or(t.warm(g, w.name, o.each), ctx.Err()); err != nil {
						return fmt.Errorf("warming %s at %s: %w", w.name, t.name, err)
					}
					isCold = isCold || !g.warm.isOver
				}
			}
		}
	}
	return nil
}

// warm takes one turn of warmAll.
func (t *target) warm(g *generator, row string, d time.Duration) error {
	if g.warm.isOver {
		_, err := g.run(t.system, d/20) // the servers would close idle connections
		return err
	}
	if t.name == stock {
		g.warm.least, d = stockWarmLoad, 5*d
	}
	out, err := g.run(t.system, d)
	if g.warm.add(out.cpu, d); g.warm.isOver {
		progress("%s: %s is warm after %v", row, t.name, g.warm.spent)
	}
	return err
}
