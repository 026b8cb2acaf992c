package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// growth is how many times more brokers, topics and clients the second fleet of runCommands has.
const growth = 10

// builds returns the binaries to measure. For these workloads, --against can list several.
func (o options) builds() []string {
	if o.other != "" {
		return append([]string{o.binary}, strings.Split(o.other, ",")...)
	}
	return []string{o.binary}
}

// runCommands prints the cost of every operation for two sizes of a fleet, with one table for each build.
func runCommands(ctx context.Context, o options, small fleet) error {
	if o.quick {
		small.brokers, small.topics, small.clients = clusterSize, 100, 10
	}
	large := small
	large.brokers, large.clients = growth*small.brokers, growth*small.clients
	var failed []error
	for _, binary := range o.builds() {
		atSmall, errSmall := measureOperations(ctx, binary, small, o.rounds)
		atLarge, errLarge := measureOperations(ctx, binary, large, o.rounds)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		fmt.Printf("\n%s, with %d and %d brokers:\n\n", binary, small.brokers, large.brokers)
		printCosts(os.Stdout, atSmall, atLarge)
		failed = append(failed, errSmall, errLarge)
	}
	fmt.Println()
	for _, l := range leftOut {
		fmt.Printf("Left out, because %s: %s\n", l.why, strings.Join(l.commands, ", "))
	}
	return errors.Join(failed...)
}

// measureOperations returns the costs by the name of the operation. It continues after an operation has failed, because
// an older build does not have every command.
func measureOperations(ctx context.Context, binary string, f fleet, rounds int) (map[string]costs, error) {
	s, err := newStage(ctx, binary, f)
	if err != nil {
		return nil, err
	}
	defer s.stop()
	measured := make(map[string]costs)
	var failed []error
	for s.round = range rounds {
		progress("%s: %d brokers, round %d of %d", binary, f.brokers, s.round+1, rounds)
		if err := s.refresh(ctx); err != nil {
			return measured, err
		}
		if err := s.writePolicy(ctx); err != nil {
			return measured, err
		}
		for _, op := range operations {
			if c, err := s.perform(ctx, op); err == nil {
				measured[op.name] = append(measured[op.name], c)
			} else {
				failed = append(failed, fmt.Errorf("%s, %d brokers: %s: %w", binary, f.brokers, op.name, err))
			}
		}
	}
	return measured, errors.Join(failed...)
}

// writePolicy saves the access policy that the peer suggests for the fleet.
func (s *stage) writePolicy(ctx context.Context) error {
	policy, err := exec.CommandContext(ctx, s.binary, strings.Fields(s.expand("access suggest PEER"))...).Output()
	if err != nil {
		return fmt.Errorf("access suggest: %w", err)
	}
	return os.WriteFile(filepath.Join(s.dir, "policy.yaml"), policy, 0o600)
}

// printCosts writes a Markdown table.
func printCosts(w io.Writer, small, large map[string]costs) {
	fmt.Fprintln(w, "| Operation | CPU (ms) | at 10× | Ratio | Memory (MiB) | at 10× | Ratio |")
	fmt.Fprintln(w, "|---|--:|--:|--:|--:|--:|--:|")
	for _, op := range operations {
		a, b := small[op.name], large[op.name]
		if len(a) == 0 || len(b) == 0 {
			fmt.Fprintf(w, "| `%s` | failed | | | | | |\n", op.name)
			continue
		}
		fmt.Fprintf(w, "| `%s` | %s | %s | %.1f | %.0f | %.0f | %.1f |\n", op.name,
			number(a.millis()), number(b.millis()), b.millis()/a.millis(), a.mib(), b.mib(), b.mib()/a.mib())
	}
}
