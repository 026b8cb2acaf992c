package simulator

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"time"
)

// Flags for scripts/simulate.
var (
	searchTime = flag.Duration("for", 0, "run fresh seeds for this long")
	oneSeed    = flag.Uint64("seed", 0, "repeat the schedule of this seed")
	shrinks    = flag.Bool("shrink", true, "shrink the schedules of failed seeds")
	showsLog   = flag.Bool("log", false, "print all steps and log lines of a schedule")
)

func TestMain(m *testing.M) {
	os.Setenv("GOGC", "800") // otherwise, each peer tunes the garbage collector of the whole process
	debug.SetGCPercent(800)
	runtime.GOMAXPROCS(1) // the goroutines of a bubble mostly run one after another, and waking threads costs more than it gains
	m.Run()
}

// TestSeeds runs the seeds that the flags ask for.
func TestSeeds(t *testing.T) {
	switch {
	case *oneSeed != 0:
		repeat(t, *oneSeed)
	case *searchTime > 0:
		search(t, *searchTime)
	default:
		t.Skip("scripts/simulate runs this test")
	}
}

// repeat runs a seed several times, because the order of goroutines differs.
func repeat(t *testing.T, seed uint64) {
	const runs = 10
	var result Result
	for i := 0; i < runs && result.Failure == nil; i++ {
		result = Run(t, Random(seed))
	}
	if report(t, result); result.Failure == nil {
		fmt.Printf("seed %d has kept all promises in %d runs\n", seed, runs)
		return
	}
	printShrunk(t, seed, result)
}

// shrinkTime limits the search for a shorter schedule.
const shrinkTime = 2 * time.Minute

// printShrunk shrinks the schedule of a failed seed, and prints it as a test.
func printShrunk(t *testing.T, seed uint64, failed Result) {
	began := time.Now()
	s, failed := Shrink(Random(seed), failed, func(s Schedule) Result {
		if time.Since(began) > shrinkTime {
			return Result{}
		}
		return Run(t, s)
	})
	fmt.Printf("shrunk to %d steps, with the log %s: %s\n", len(s.Steps), keepLog(seed, failed), failed.Failure.What)
	fmt.Printf("report(t, Run(t, %v))\n\n", s)
}

func report(t *testing.T, result Result) {
	t.Helper()
	if *showsLog {
		fmt.Println(strings.Join(result.Log, "\n"))
	}
	if result.Failure != nil {
		t.Error(result.Failure)
	}
}

func search(t *testing.T, limit time.Duration) {
	began, shown := time.Now(), time.Now()
	total := Result{Steps: make(Counts), Checks: make(Counts), Reached: make(Counts)}
	for seeds, failed := 1, 0; time.Since(began) < limit; seeds++ {
		seed := 1 + rand.Uint64N(1e9)
		result := Run(t, Random(seed))
		total.Simulated += result.Simulated
		total.Steps.Add(result.Steps)
		total.Checks.Add(result.Checks)
		total.Reached.Add(result.Reached)
		if result.Failure != nil {
			failed++
			t.Fail()
			fmt.Printf("\nseed %d, found after %v: %v\n", seed, time.Since(began).Round(time.Second), result.Failure)
			fmt.Printf("the whole log: %s\nrepeat it with: scripts/simulate --seed %d\n\n", keepLog(seed, result), seed)
			if *shrinks {
				paused := time.Now()
				printShrunk(t, seed, result)
				began = began.Add(time.Since(paused))
			}
		}
		if took := time.Since(began); time.Since(shown) > 10*time.Second || took >= limit {
			shown = time.Now()
			fmt.Printf("%v: %d seeds, %d failed; %.1f hours simulated, %d times as fast as real time\n",
				took.Round(time.Second), seeds, failed, total.Simulated.Hours(), total.Simulated/took)
		}
	}
	fmt.Printf("\nfaults and changes:\n%v\nchecks:\n%v\nrare paths:\n%v", total.Steps, total.Checks, total.Reached)
	for _, path := range RarePaths {
		if limit >= 10*time.Minute && total.Reached[path] == 0 {
			t.Errorf("no seed has reached this path: %s", path)
		}
	}
}

// keepLog writes the log of a failed run to a file, because a rare order of goroutines may not come again. It returns the path.
func keepLog(seed uint64, result Result) string {
	file, err := os.CreateTemp("", fmt.Sprintf("namesrv-seed-%d-*.log", seed))
	must(err)
	defer file.Close()
	fmt.Fprintf(file, "%s\n%v\n", strings.Join(result.Log, "\n"), result.Failure)
	return file.Name()
}
