package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	o, err := parseOptions(os.Args[1:])
	if errors.Is(err, flag.ErrHelp) {
		fmt.Print(usage)
		return
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "simulate: %v\n%s", err, usage)
		os.Exit(2)
	}
	if err := simulate(o); err != nil {
		fmt.Fprintln(os.Stderr, "simulate:", err)
		os.Exit(1)
	}
}

func simulate(o options) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	dir, err := os.MkdirTemp("", "namesrv-simulate-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	b, err := build(ctx, dir, runtimeEdits, os.Stderr)
	if err != nil {
		return err
	}
	if o.isSearch() {
		return search(ctx, b, o, os.Stdout)
	}
	if err := b.execute(ctx, o.first, os.Stdout, fmt.Sprint("--log=", o.log), fmt.Sprint("--shrink=", o.shrink)); err != nil {
		return fmt.Errorf("seed %d failed: %w", o.first.seed, err)
	}
	return nil
}
