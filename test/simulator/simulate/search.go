package main

import (
	"context"
	"fmt"
	"io"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"namesrv/test/simulator"
)

const (
	progressInterval = 30 * time.Second
	coveringSeeds    = 80 // this many fresh seeds must reach every rare path
)

// search performs the selected runs on all cores. It returns an error if any of them fails.
func search(ctx context.Context, b binary, o options, out io.Writer) error {
	t := newTally(out)
	var workers errgroup.Group
	workers.SetLimit(runtime.GOMAXPROCS(0))
	for r := range o.selectedRuns {
		if ctx.Err() != nil {
			break
		}
		workers.Go(func() error {
			if result, err := b.resultOf(ctx, r); ctx.Err() == nil {
				t.add(r, result, err)
			}
			return ctx.Err()
		})
	}
	interrupted := workers.Wait()
	if err := t.summarize(o.first.seed == 0); err != nil {
		return err
	}
	return interrupted
}

// tally adds up the results of a search, and reports failures as they occur.
type tally struct {
	began time.Time

	mu     sync.Mutex // guards the fields below, and keeps reports from interleaving
	out    io.Writer
	shown  time.Time
	runs   int
	failed []run
	total  simulator.Result
}

func newTally(out io.Writer) *tally {
	total := simulator.Result{Steps: simulator.Counts{}, Checks: simulator.Counts{}, Reached: simulator.Counts{}}
	return &tally{began: time.Now(), shown: time.Now(), out: out, total: total}
}

func (t *tally) add(r run, result simulator.Result, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.runs++
	t.total.Simulated += result.Simulated
	t.total.Steps.Add(result.Steps)
	t.total.Checks.Add(result.Checks)
	t.total.Reached.Add(result.Reached)
	if result.Failure != nil {
		err = result.Failure
		if path, unsaved := result.SaveLog(r.seed); unsaved == nil {
			err = fmt.Errorf("%w\nthe whole timeline: %s", err, path)
		}
	}
	if err != nil {
		t.failed = append(t.failed, r)
		fmt.Fprintf(t.out, "\nseed %d failed: %v\nreplay it with: %v\n\n", r.seed, err, r)
	}
	if time.Since(t.shown) > progressInterval {
		t.printProgress()
	}
}

func (t *tally) printProgress() {
	t.shown = time.Now()
	fmt.Fprintf(t.out, "%v: %d runs, %d failed; %.1f hours simulated\n",
		time.Since(t.began).Round(time.Second), t.runs, len(t.failed), t.total.Simulated.Hours())
}

// summarize must be called after the last run.
func (t *tally) summarize(areSeedsFresh bool) error {
	const format = "\nfaults and changes:\n%v\nchecks:\n%v\nrare paths:\n%v\n"
	fmt.Fprintf(t.out, format, t.total.Steps, t.total.Checks, t.total.Reached)
	t.printProgress()
	for _, r := range t.failed {
		fmt.Fprintln(t.out, "failed:", r)
	}
	if len(t.failed) > 0 {
		return fmt.Errorf("%d of %d runs failed", len(t.failed), t.runs)
	}
	for _, path := range simulator.RarePaths {
		if areSeedsFresh && t.runs >= coveringSeeds && t.total.Reached[path] == 0 {
			return fmt.Errorf("no seed reached this path: %s", path)
		}
	}
	return nil
}
