package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"namesrv/internal/testutil/process"
)

// shippedMemoryLimit is the GOMEMLIMIT of the containers in deploy/.
const shippedMemoryLimit = "800MiB"

// addFunc adds a figure to a row of a table.
type addFunc func(row string, value float64)

// measureFunc makes one measurement with a fleet.
type measureFunc func(ctx context.Context, f fleet, tables []table, s site, add addFunc) error

// scenario is a measurement with a fleet. Each scenario prints its own table.
type scenario struct {
	name    string
	fleet   fleet
	keys    []string // setups for which the scenario makes sense; nil for all
	measure measureFunc
	steady  bool // the servers are warmed, and serve all rounds; otherwise each round starts new ones
}

func (o options) scenarios() []scenario {
	single := []string{"stock", "ours", "other"}
	three, peers := []string{"stock3-spread", "spread", "other-spread"}, []string{"spread", "other-spread"}
	atOne := []string{"stock3", "leader", "other-leader"}
	growing := func(brokers, topics, clients int) fleet {
		return fleet{brokers: brokers, topics: topics, clients: clients, interval: 15 * time.Second}
	}
	all := []scenario{
		{"fleet-medium", fleetMedium, three, playSteady, true},
		{"fleet-a", fleetA, nil, unrest{}.playFleet, true},
		{"fleet-a-restless", fleetA, nil, unrest{hasTool: true, changes: 2}.playFleet, true},
		{"fleet-a-changing", fleetA, atOne, unrest{hasTool: true, changes: 50}.playFleet, true},
		{"fleet-b", fleetB, nil, unrest{}.playFleet, true},
		{"fleet-typed", fleetB.typed(), nil, unrest{}.playFleet, true},
		{"fleet-split-5.5.1", fleetB.inParts(800, true), nil, unrest{}.playFleet, true},
		{"fleet-split-5.5.0", fleetB.inParts(800, false), nil, unrest{}.playFleet, true},
		{"fleet-parts-13", growing(30, 10000, 300).inParts(800, true), nil, unrest{}.playFleet, true},
		{"fleet-parts-130", growing(30, 103000, 300).inParts(800, true), nil, unrest{}.playFleet, true},
		{"fleet-idle", fleet{brokers: clusterSize, topics: 1000, clients: 15000}, single, holdIdle(nil), false},
		{"fleet-tls", fleet{brokers: clusterSize, topics: 1000, clients: 5000}, single, holdIdle(javaTLS), false},
		{"fleet-growth-small", growing(30, 1000, 1500), single, unrest{}.playFleet, true},
		{"fleet-growth-clients", growing(30, 1000, 15000), single, unrest{}.playFleet, true},
		{"fleet-growth-brokers", growing(300, 1000, 1500), single, unrest{}.playFleet, true},
		{"fleet-failover", fleetA, []string{"leader", "other-leader"}, playFailover, false},
		{"burst-tls", fleetStorm, atOne, playStorm, true},
		{"burst-tls-busy", fleetBusyStorm, atOne, playStorm, true},
		{"burst-topics", fleetNewTopics, three, topicBurst(fleet.encodeTables).play, true},
		{"burst-single-topics", fleetNewTopics, three, topicBurst(fleet.encodeLastTopic).play, true},
		{"irregular-chores", fleetIrregular, single, playChores, true},
		{"irregular-deaths", fleetDense, peers, watched{}.play, false},
		{"irregular-deaths-watched", fleetDense, peers, pagesAndPreviews.play, false},
		{"idle-cluster", fleet{interval: 15 * time.Second}, peers, measureIdle, false},
		{"controller", fleet{brokers: 200, topics: 20, interval: 30 * time.Second}, peers, measureController, false},
		{"cold-start", fleetB.inParts(800, true), three, playColdStart(1), false},
		{"cold-start-burst", fleetB.inParts(800, true), three, playColdStart(0), false},
	}
	for i := range all {
		all[i].fleet = o.sized(all[i].fleet)
	}
	readers := fleet{brokers: clusterSize, topics: 100, clients: 3 * readersPerPeer, interval: readPause}
	return append(all,
		scenario{"failover-leader-stopped", readers, peers, outage{true, syscall.SIGTERM}.measurePause, false},
		scenario{"failover-leader-killed", readers, peers, outage{true, syscall.SIGKILL}.measurePause, false},
		scenario{"failover-leader-silent", readers, peers, outage{true, process.SIGSTOP}.measurePause, false},
		scenario{"failover-follower-killed", readers, peers, outage{false, syscall.SIGKILL}.measurePause, false},
	)
}

// sized applies the flags --quick and --interval to a fleet.
func (o options) sized(f fleet) fleet {
	if o.quick {
		f.topics, f.clients, f.interval = f.topics/10, f.clients/10, 2*time.Second
	}
	f.interval = cmp.Or(o.interval, f.interval)
	return f
}

// selectedScenarios returns the scenarios that --only lists. A complete name selects one scenario, and any other text
// selects those whose names begin with it.
func (o options) selectedScenarios() (selected []scenario) {
	all := o.scenarios()
	for text := range strings.SplitSeq(o.only, ",") {
		isExact := slices.ContainsFunc(all, func(sc scenario) bool { return sc.name == text })
		for _, sc := range all {
			if sc.name == text || !isExact && text != "" && strings.HasPrefix(sc.name, text) {
				selected = append(selected, sc)
			}
		}
	}
	return selected
}

// runFleets measures the selected scenarios.
func runFleets(ctx context.Context, o options) error {
	chosen, err := o.fleetSetups()
	if err != nil {
		return err
	}
	if err := os.Setenv("GOMEMLIMIT", shippedMemoryLimit); err != nil { // for the servers; this process has already read it
		return err
	}
	dir, err := os.MkdirTemp("", "namesrv-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	var outcomes []error
	servers := &running{o: o, dir: dir, systems: map[string]*system{}}
	defer servers.stop()
	for _, sc := range o.selectedScenarios() {
		columns := slices.DeleteFunc(slices.Clone(chosen), func(s setup) bool { return sc.keys != nil && !slices.Contains(sc.keys, s.key) })
		if len(columns) > 0 && ctx.Err() == nil {
			isBurst := sc.fleet.interval == 0 // bursts of the same fleet send different requests
			if !sc.steady || isBurst || sc.fleet != servers.warmFor {
				servers.stop()
			}
			servers.o.hasRSA = sc.fleet.hasRSA
			run := fleetRun{scenario: sc, tables: sc.fleet.encodeTables(), servers: servers}
			outcomes = append(outcomes, run.measureAll(ctx, o, columns))
		}
	}
	if len(outcomes) == 0 {
		return errors.New("no fleet matches --only and --systems; the top of scripts/bench lists them")
	}
	return errors.Join(outcomes...)
}

// fleetRun measures one scenario.
type fleetRun struct {
	scenario
	tables  []table
	servers *running
	results results
}

// measureAll measures the setups in turns and prints the table. A round that fails does not stop the others.
func (r *fleetRun) measureAll(ctx context.Context, o options, columns []setup) error {
	for _, s := range columns {
		if err := r.warm(ctx, o, s); err != nil {
			return fmt.Errorf("%s, warming %s: %w", r.name, s.key, err)
		}
	}
	r.servers.warmFor = r.fleet
	var failed []error
	for round := range o.rounds {
		for i := 0; i < len(columns) && ctx.Err() == nil; i++ {
			s := columns[(i+round)%len(columns)] // each round begins with another server
			progress("%s, round %d of %d: %s", r.name, round+1, o.rounds, s.key)
			err := r.once(ctx, s, func(row string, value float64) { r.results.add(row, s.key, value) })
			r.results.add("round could not be measured", s.key, countFailure("the round", err))
			if err != nil {
				failed = append(failed, fmt.Errorf("%s at %s: %w", r.name, s.key, err))
			}
		}
	}
	fmt.Printf("\n%s: %s\n", r.name, r.fleet)
	r.results.printFleet(os.Stdout, columns)
	return errors.Join(append(failed, ctx.Err())...)
}

// warm plays the fleet until the processor time of a setup has stopped falling.
func (r *fleetRun) warm(ctx context.Context, o options, s setup) error {
	w := warmUp{isOver: !r.steady || o.quick || r.servers.warmFor == r.fleet}
	if r.fleet.hasFullMix && !w.isOver {
		return r.warmFast(ctx, s)
	}
	if r.fleet.interval == 0 && !w.isOver {
		return r.warmBursts(ctx, s)
	}
	if s.isStock() {
		w.least = stockWarmFleet
	}
	for !w.isOver {
		figures := map[string]float64{}
		if err := r.once(ctx, s, func(row string, value float64) { figures[row] = value }); err != nil {
			return err
		}
		w.add(time.Duration(figures[rowFleetCPU]*float64(time.Second)), leadIn+r.fleet.interval+toolTime)
		w.isOver = w.isOver || !s.isStock() // without a JIT compiler, one run is enough
		progress("%s, warming %s for %.0f s: %.1f s of processor time a minute, 99 %% of the queries within %.1f ms",
			r.name, s.key, w.spent.Seconds(), figures[rowFleetCPU], figures[rowFleetP99])
	}
	r.results.add(rowWarmed, s.key, w.spent.Round(time.Second).Seconds())
	return nil
}

// warmBursts repeats a burst once for our servers, and for stockWarmBursts for the Apache NameServer. It uses a tenth
// of the clients, because a cold Java server needs minutes to recover from all of them.
func (r *fleetRun) warmBursts(ctx context.Context, s setup) error {
	began, gentle := time.Now(), *r
	gentle.fleet.clients /= 10
	for isCold := true; isCold; isCold = s.isStock() && time.Since(began) < stockWarmBursts {
		if err := gentle.once(ctx, s, func(string, float64) {}); err != nil {
			return err
		}
		progress("%s, warming %s for %.0f s", r.name, s.key, time.Since(began).Seconds())
	}
	r.results.add(rowWarmed, s.key, time.Since(began).Round(time.Second).Seconds())
	return nil
}

func (r *fleetRun) once(ctx context.Context, s setup, add addFunc) error {
	if !r.steady {
		defer r.servers.stop()
	}
	at, err := r.servers.siteOf(ctx, s)
	if err != nil {
		return err
	}
	return r.measure(ctx, r.fleet, r.tables, at, add)
}

// printFleet writes the table of a scenario. It shows the range beside the median, which would hide a single bad round.
func (r *results) printFleet(w io.Writer, columns []setup) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	compared := slices.DeleteFunc(slices.Clone(columns), func(s setup) bool {
		return !slices.ContainsFunc(columns, func(rival setup) bool { return rival.key == s.rival })
	})
	fmt.Fprint(t, "median (lowest–highest)\t")
	for _, s := range columns {
		fmt.Fprintf(t, "%s\t", s.key)
	}
	for _, s := range compared {
		fmt.Fprintf(t, "%s : %s\t", s.key, s.rival)
	}
	for _, row := range r.order {
		fmt.Fprintf(t, "\n%s\t", row)
		for _, s := range columns {
			fmt.Fprintf(t, "%s\t", withRange(r.values[row][s.key]))
		}
		for _, s := range compared {
			share := 0.0
			if rival := r.of(row, s.rival); rival > 0 {
				share = r.of(row, s.key) / rival
			}
			fmt.Fprintf(t, "%s\t", ratio(share))
		}
	}
	fmt.Fprintln(t)
	t.Flush()
}

func withRange(values []float64) string {
	if len(values) == 0 {
		return "–"
	}
	format := func(v float64) string {
		if v >= 100 || v == float64(int(v)) {
			return strconv.FormatFloat(v, 'f', 0, 64)
		}
		return strconv.FormatFloat(v, 'f', 2, 64)
	}
	lowest, highest := slices.Min(values), slices.Max(values)
	if lowest == highest {
		return format(lowest)
	}
	return fmt.Sprintf("%s (%s–%s)", format(median(values)), format(lowest), format(highest))
}
