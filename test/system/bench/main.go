package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"
)

// options are the settings from the command line.
type options struct {
	binary string        // path of the name server binary
	other  string        // path of another build to compare with; empty to compare with the Apache name server
	rounds int           // how often to measure each server
	each   time.Duration // duration of one measurement
	large  tableSize     // number of brokers and topics when memory is measured
	only   string        // only measure the rows of the table whose name contains this text

	quick    bool          // make the fleets smaller
	interval time.Duration // replaces the interval of each fleet, unless it is 0
	chosen   string        // servers against which the fleets run, separated by commas; empty for all
	hasRSA   bool          // see fleet.hasRSA
}

// tableSize says how many brokers a server has, and how many topics each of them has. All brokers have the same
// topics.
type tableSize struct{ brokers, topics int }

func main() {
	var o options
	flag.BoolVar(&o.quick, "quick", false, "check that the benchmark works; the figures are not reliable")
	echo := flag.String("echo", "", "run the echo server at `ADDR`")
	flag.StringVar(&o.binary, "binary", "", "path of the name server; required")
	flag.StringVar(&o.other, "against", "", "compare with another build of the name server instead of the stock server")
	flag.StringVar(&o.only, "only", "", "only measure the rows of the table whose name contains `TEXT`, such as route or memory")
	flag.StringVar(&o.chosen, "systems", "", "run the fleets only against the servers in `LIST`, such as stock3,leader")
	flag.DurationVar(&o.interval, "interval", 0, "let the fleets register and ask every `DURATION`, for short trials")
	rounds := flag.Int("rounds", 5, "measure each server `N` times")
	launch := flag.Bool("launch", false, "run the program in the arguments, and print its CPU time and peak memory")
	flag.Parse()
	if *launch {
		fail(launchAndReport(flag.Args()))
		return
	}
	if *echo != "" {
		fail(serveEcho(*echo))
		return
	}
	o.rounds, o.each, o.large = max(*rounds, 1), time.Second, tableSize{100, 10000}
	if o.quick {
		o.rounds, o.large = 1, tableSize{20, 1000}
	}
	parts := []part{measureStart, measureLoad, measureMemory, measureFailover}
	if o.other != "" {
		parts = parts[1:]
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if strings.HasPrefix(o.only, "fleet") || len(o.selectedScenarios()) > 0 {
		fail(runFleets(ctx, o))
		return
	}
	if o.only == "replicas" {
		fail(runReplicas(ctx, o))
		return
	}
	if o.only == "commands" {
		fail(runCommands(ctx, o, fleet{brokers: fleetMedium.brokers, topics: fleetMedium.topics, clients: fleetMedium.clients}))
		return
	}
	if o.only == "commands-irregular" {
		small := fleetDense
		small.brokers, small.clients = fleetDense.brokers/growth, fleetMedium.clients/growth
		fail(runCommands(ctx, o, small))
		return
	}
	if o.only == "diagnosis" {
		fail(runDiagnosis(ctx, o))
		return
	}
	if strings.HasPrefix(o.only, "large") {
		fail(runLarge(ctx, o))
		return
	}
	if o.only == "churn" {
		fail(runChurn(ctx, o))
		return
	}
	fail(run(ctx, o, parts))
}

func fail(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// isSelected reports whether the flag --only selects at least one of the given table rows.
func (o options) isSelected(rows ...string) bool {
	return slices.ContainsFunc(rows, func(row string) bool { return strings.Contains(row, o.only) })
}

// part is a function that measures one aspect of the servers, such as memory, and adds its measurements to the results.
type part func(ctx context.Context, o options, dir string, r *results) error

func run(ctx context.Context, o options, parts []part) error {
	dir, err := os.MkdirTemp("", "namesrv-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	var r results
	var failed []error
	for _, measure := range parts { // a part that fails must not discard the minutes that the others take
		failed = append(failed, measure(ctx, o, dir, &r))
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	if o.other != "" {
		r.printBuilds(os.Stdout)
	} else {
		r.print(os.Stdout)
	}
	return errors.Join(failed...)
}
