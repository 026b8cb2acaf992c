package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"namesrv/test/system/harness"
)

func main() {
	var o options
	var minutes float64
	flag.Float64Var(&minutes, "minutes", 1, "duration of the faults")
	flag.Uint64Var(&o.seed, "seed", uint64(time.Now().UnixNano()), "seed of the schedule and of the clients")
	flag.StringVar(&o.binary, "binary", "", "path of the name server; default: build it")
	flag.Parse()
	o.duration = time.Duration(minutes * float64(time.Minute))
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := start(ctx, o); err != nil {
		fmt.Fprintln(os.Stderr, "chaos:", err)
		os.Exit(1)
	}
}

func start(ctx context.Context, o options) error {
	dir, err := os.MkdirTemp("", "namesrv-chaos-")
	if err != nil {
		return err
	}
	o.dir = dir
	if o.binary == "" {
		if o.binary, err = harness.Build(); err != nil {
			return err
		}
	}
	// The path of the name server binary must be absolute, because each peer has its own working directory.
	if o.binary, err = filepath.Abs(o.binary); err != nil {
		return err
	}
	v, err := run(ctx, o)
	if err != nil {
		return fmt.Errorf("%w (logs: %s)", err, dir)
	}
	v.print(os.Stdout)
	if len(v.violations) > 0 {
		return fmt.Errorf("%d violations with seed %d (logs: %s)", len(v.violations), o.seed, dir)
	}
	return os.RemoveAll(dir)
}
