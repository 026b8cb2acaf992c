package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"time"
)

const usage = `usage:
  scripts/simulate 5m                      run fresh seeds on all cores for five minutes
  scripts/simulate --runs 300              run 300 fresh seeds
  scripts/simulate --seed 42 --runs 20     run one seed with 20 different orders of goroutines
  scripts/simulate --seed 42 [--order 7]   replay one run
      --log                                also print its whole timeline
      --shrink                             if it fails, print a shorter schedule as a test
`

// run identifies one simulation: the seed selects the schedule, and the order how its goroutines interleave.
type run struct{ seed, order uint64 }

// String returns the command that replays the run.
func (r run) String() string {
	if r.order == 0 {
		return fmt.Sprintf("scripts/simulate --seed %d", r.seed)
	}
	return fmt.Sprintf("scripts/simulate --seed %d --order %d", r.seed, r.order)
}

// options is the command line.
type options struct {
	first       run // its seed is 0 for fresh seeds
	runs        uint64
	duration    time.Duration
	log, shrink bool
}

func parseOptions(args []string) (o options, err error) {
	flags := flag.NewFlagSet("simulate", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.Uint64Var(&o.first.seed, "seed", 0, "")
	flags.Uint64Var(&o.first.order, "order", 0, "")
	flags.Uint64Var(&o.runs, "runs", 0, "")
	flags.BoolVar(&o.log, "log", false, "")
	flags.BoolVar(&o.shrink, "shrink", false, "")
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	if flags.NArg() > 0 {
		if o.duration, err = time.ParseDuration(flags.Arg(0)); err != nil || o.duration <= 0 {
			return o, fmt.Errorf("invalid duration %q: use a value such as 90s or 5m", flags.Arg(0))
		}
	}
	switch {
	case flags.NArg() > 1:
		return o, fmt.Errorf("unexpected argument %q after the duration", flags.Arg(1))
	case o.first.seed == 0 && o.first.order != 0:
		return o, errors.New("--order requires --seed")
	case o.first.seed == 0 && !o.isSearch():
		return o, errors.New("specify a duration, or a number above 0 for --runs or --seed")
	case o.isSearch() && (o.log || o.shrink):
		return o, errors.New("--log and --shrink apply only to a single run")
	}
	return o, nil
}

func (o options) isSearch() bool { return o.runs > 0 || o.duration > 0 }

// selectedRuns yields runs until their number or the duration is reached.
func (o options) selectedRuns(yield func(run) bool) {
	began := time.Now()
	for i := uint64(0); o.runs == 0 || i < o.runs; i++ {
		next := run{o.first.seed, o.first.order + i}
		if next.seed == 0 {
			next = run{seed: 1 + rand.Uint64N(1e9)}
		}
		isTimeUp := o.duration > 0 && time.Since(began) >= o.duration
		if isTimeUp || !yield(next) {
			return
		}
	}
}
