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
	s := Random(seed)
	fmt.Printf("as a test:\nreport(t, Run(t, Schedule{Seed: %d, Layout: %v, Steps: []Step{\n", seed, s.Layout)
	for _, step := range s.Steps {
		if step.at <= result.Failure.At {
			fmt.Printf("\t%v,\n", step)
		}
	}
	fmt.Println("}}))")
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
	total := Result{Steps: make(Counts), Checks: make(Counts)}
	for seeds, failed := 1, 0; time.Since(began) < limit; seeds++ {
		seed := 1 + rand.Uint64N(1e9)
		result := Run(t, Random(seed))
		total.Simulated += result.Simulated
		total.Steps.Add(result.Steps)
		total.Checks.Add(result.Checks)
		if result.Failure != nil {
			failed++
			t.Fail()
			fmt.Printf("\nseed %d, found after %v: %v\n", seed, time.Since(began).Round(time.Second), result.Failure)
			fmt.Printf("the whole log: %s\nrepeat it with: scripts/simulate --seed %d\n\n", keepLog(seed, result), seed)
		}
		if took := time.Since(began); time.Since(shown) > 10*time.Second || took >= limit {
			shown = time.Now()
			fmt.Printf("%v: %d seeds, %d failed; %.1f hours simulated, %d times as fast as real time\n",
				took.Round(time.Second), seeds, failed, total.Simulated.Hours(), total.Simulated/took)
		}
	}
	fmt.Printf("\nfaults and changes:\n%v\nchecks:\n%v", total.Steps, total.Checks)
}

// keepLog writes the log of a failed run to a file, because a rare order of goroutines may not come again. It returns the path.
func keepLog(seed uint64, result Result) string {
	file, err := os.CreateTemp("", fmt.Sprintf("namesrv-seed-%d-*.log", seed))
	must(err)
	defer file.Close()
	fmt.Fprintf(file, "%s\n%v\n", strings.Join(result.Log, "\n"), result.Failure)
	return file.Name()
}
