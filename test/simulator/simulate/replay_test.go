//go:build long

package main

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"
)

// crowdedSeed has more goroutines that yield at one instant than the scheduler takes in one batch.
const crowdedSeed = 574683331

func TestExactReplay(t *testing.T) {
	b, err := build(t.Context(), t.TempDir(), runtimeEdits, t.Output())
	if err != nil || !b.isExact {
		t.Fatalf("failed to build with the modified runtime: %v", err)
	}
	runs := slices.Collect(options{runs: 20}.selectedRuns)
	runs = append(runs, slices.Repeat([]run{{seed: crowdedSeed}}, 4)...)
	first := timelinesOf(t, b, runs, runtime.GOMAXPROCS(0))

	t.Run("the same timelines on overloaded CPUs", func(t *testing.T) {
		for i, second := range timelinesOf(t, b, runs, 5*runtime.GOMAXPROCS(0)) {
			if difference := firstDifference(first[i], second); difference != "" {
				t.Errorf("%v: %s", runs[i], difference)
			}
		}
	})
	t.Run("another order gives another timeline", func(t *testing.T) {
		if other := (run{runs[0].seed, 1}); slices.Equal(first[0], timelinesOf(t, b, []run{other}, 1)[0]) {
			t.Errorf("%v has the timeline of order 0", other)
		}
	})
	t.Run("an edit that does not match", func(t *testing.T) {
		var warnings strings.Builder
		b, err := build(t.Context(), t.TempDir(), []edit{replace("runtime/proc.go", "not in this file", "")}, &warnings)
		if err != nil || b.isExact || !strings.Contains(warnings.String(), "without exact replay: runtime/proc.go") {
			t.Fatalf("got %+v, %v and %q, want the ordinary runtime with a warning", b, err, &warnings)
		}
		timelinesOf(t, b, runs[:1], 1)
	})
}

func timelinesOf(t *testing.T, b binary, runs []run, processes int) [][]string {
	t.Helper()
	timelines := make([][]string, len(runs))
	var workers errgroup.Group
	workers.SetLimit(processes)
	for i, r := range runs {
		workers.Go(func() error {
			result, err := b.resultOf(t.Context(), r)
			if err != nil || len(result.Log) == 0 {
				return fmt.Errorf("%v produced no timeline: %v", r, err)
			}
			if result.Failure != nil {
				t.Logf("%v: %s", r, result.Failure.What) // it must replay all the same
			}
			timelines[i] = append(result.Log, result.Checks.String())
			return nil
		})
	}
	if err := workers.Wait(); err != nil {
		t.Fatal(err)
	}
	return timelines
}

// firstDifference compares two timelines, each of which ends with the numbers of checks.
func firstDifference(a, b []string) string {
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return fmt.Sprintf("line %d differs:\n%s\n%s", i+1, a[i], b[i])
		}
	}
	return ""
}
