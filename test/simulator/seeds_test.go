package simulator

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"time"
)

// Flags for scripts/simulate, which runs this package's test binary once per seed.
var (
	oneSeed    = flag.Uint64("seed", 0, "run the schedule of this seed")
	resultFile = flag.String("result", "", "write the result of the seed to this file, instead of reporting it")
	shrinks    = flag.Bool("shrink", false, "shrink the schedule if the seed fails")
	showsLog   = flag.Bool("log", false, "print the whole timeline of each schedule")
)

func TestMain(m *testing.M) {
	os.Setenv("GOGC", "800") // otherwise, each peer tunes the garbage collector of the whole process
	debug.SetGCPercent(800)
	runtime.GOMAXPROCS(1) // the goroutines of a bubble mostly run one after another, and waking threads costs more than it gains
	m.Run()
}

// TestSeed runs the seed that the flags select.
func TestSeed(t *testing.T) {
	if *oneSeed == 0 {
		t.Skip("scripts/simulate runs this test")
	}
	result := Run(t, Random(*oneSeed))
	if *resultFile != "" {
		text, err := json.Marshal(result)
		must(err)
		must(os.WriteFile(*resultFile, text, 0o600))
		return
	}
	if report(t, result); result.Failure != nil && *shrinks {
		printShrunk(t, *oneSeed, result)
	}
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
	path, err := failed.SaveLog(seed)
	must(err)
	fmt.Printf("shrunk to %d steps, with the timeline %s: %s\n", len(s.Steps), path, failed.Failure.What)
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
