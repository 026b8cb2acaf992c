package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"time"

	"namesrv/test/system/harness"
)

// cost is what one operation takes.
type cost struct {
	cpu  time.Duration
	peak int // resident memory in bytes
}

// measure returns the cost that run reports for its own side, plus the peer's cost while it runs.
func (s *stage) measure(run func() (cost, error)) (cost, error) {
	pid := s.peer.Process().Pid()
	const resetPeak = "5" // see proc_pid_clear_refs(5)
	if err := os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte(resetPeak), 0); err != nil {
		return cost{}, err
	}
	before, err := exactCPUTime(pid)
	if err != nil {
		return cost{}, err
	}
	own, err := run()
	if err != nil {
		return cost{}, err
	}
	after, err := exactCPUTime(pid)
	if err != nil {
		return cost{}, err
	}
	peak, err := harness.PeakBytes(pid)
	return cost{own.cpu + after - before, own.peak + peak}, err
}

// launch runs a program in dir, and returns its cost. A new copy of the benchmark starts it, because Linux counts a
// parent's memory towards the peak of its child.
func launch(ctx context.Context, dir string, args []string) (c cost, err error) {
	self, err := os.Executable()
	if err != nil {
		return c, err
	}
	cmd := exec.CommandContext(ctx, self, append([]string{"-launch", "--"}, args...)...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Env, cmd.Stderr = dir, []string{"HOME=" + dir}, &stderr
	out, err := cmd.Output()
	if err != nil {
		return c, fmt.Errorf("%.500s", stderr.String())
	}
	_, err = fmt.Sscan(string(out), &c.cpu, &c.peak)
	return c, err
}

// launchAndReport is the other end of launch.
func launchAndReport(args []string) error {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return err
	}
	state := cmd.ProcessState
	_, err := fmt.Println(int64(state.UserTime()+state.SystemTime()), peakOf(state))
	return err
}

// costs are the measurements of one operation.
type costs []cost

// millis returns the median CPU time in milliseconds.
func (cs costs) millis() float64 {
	return cs.median(func(c cost) float64 { return c.cpu.Seconds() * 1000 })
}

// mib returns the median peak memory in MiB.
func (cs costs) mib() float64 {
	return cs.median(func(c cost) float64 { return float64(c.peak) / (1 << 20) })
}

func (cs costs) median(of func(cost) float64) float64 {
	var values []float64
	for _, c := range cs {
		values = append(values, of(c))
	}
	return median(values)
}

// settledCPUTime returns the CPU time that a server spends on some work, including what it does afterwards in the
// background. A server has settled when it has used less than a hundredth of a core for a tenth of a second.
func settledCPUTime(ctx context.Context, pid int, work func() error) (time.Duration, error) {
	const window = 100 * time.Millisecond
	before, err := exactCPUTime(pid)
	if err = cmp.Or(err, work()); err != nil {
		return 0, err
	}
	last, err := exactCPUTime(pid)
	for err == nil && sleepUntil(ctx, time.Now().Add(window)) {
		var now time.Duration
		if now, err = exactCPUTime(pid); now-last < window/100 {
			break
		}
		last = now
	}
	return last - before, cmp.Or(err, ctx.Err())
}
