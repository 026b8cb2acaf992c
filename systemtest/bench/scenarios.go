package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"text/tabwriter"
	"time"
)

// shippedMemoryLimit is the GOMEMLIMIT of the containers in deploy/.
const shippedMemoryLimit = "800MiB"

// addFunc adds a figure to a row of a table.
type addFunc func(row string, value float64)

// startFunc starts a fresh server or cluster, calls the function with it, and stops it.
type startFunc func(func(*system) error) error

// scenario is a measurement with a fleet. Each scenario prints its own table.
type scenario struct {
	name, title string
	systems     []string // servers for which the scenario makes sense; nil for all
	measure     func(ctx context.Context, with startFunc, add addFunc) error
}

func (o options) scenarios() []scenario {
	a, b := o.sized(fleetA), o.sized(fleet{300, 10000, 3000, 30 * time.Second})
	single := []string{stock, ours, other}
	// Like the Java client by default, the clients accept the certificate that a server creates for itself.
	javaTLS := &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519}}
	idle := func(name string, clients int, config *tls.Config) scenario {
		f := o.sized(fleet{brokers: clusterSize, topics: 1000, clients: clients})
		s := newScenario(name, f, single, func(ctx context.Context, f fleet, tables [][]byte, s *system, add addFunc) error {
			return holdIdle(ctx, f, tables, config, s, add)
		})
		s.title = fmt.Sprintf("%d clients that have asked once", f.clients)
		return s
	}
	return []scenario{
		newScenario("fleet-a", a, nil, playFleet),
		newScenario("fleet-b", b, nil, playFleet),
		idle("fleet-idle", 15000, nil),
		idle("fleet-tls", 5000, javaTLS),
		growth(o.sized(fleet{30, 1000, 1500, 15 * time.Second}), single),
		newScenario("fleet-failover", a, []string{leader, otherLeader}, playFailover),
	}
}

// sized applies the flags --quick and --interval to a fleet.
func (o options) sized(f fleet) fleet {
	if o.quick {
		f.topics, f.clients, f.interval = f.topics/10, f.clients/10, 2*time.Second
	}
	f.interval = cmp.Or(o.interval, f.interval)
	return f
}

func newScenario(name string, f fleet, systems []string, run func(context.Context, fleet, [][]byte, *system, addFunc) error) scenario {
	encoded := sync.OnceValue(f.encodeTables)
	return scenario{name, f.String(), systems, func(ctx context.Context, with startFunc, add addFunc) error {
		tables := encoded()
		return with(func(s *system) error { return run(ctx, f, tables, s, add) })
	}}
}

// growth compares a small fleet with one that has ten times its clients, and with one that has ten times its brokers.
func growth(small fleet, systems []string) scenario {
	clients, brokers := small, small
	clients.clients *= 10
	brokers.brokers *= 10
	steps := []scenario{
		newScenario("small", small, nil, playFleet),
		newScenario("10 × clients", clients, nil, playFleet),
		newScenario("10 × brokers", brokers, nil, playFleet),
	}
	return scenario{"fleet-growth", "small is " + small.String(), systems, func(ctx context.Context, with startFunc, add addFunc) error {
		base := map[string]float64{}
		for i, step := range steps {
			err := step.measure(ctx, with, func(row string, value float64) {
				add(step.name+": "+row, value)
				if i == 0 {
					base[row] = value
				} else if (row == rowFleetCPU || row == rowFleetPeak) && base[row] > 0 {
					add(step.name+": that as a multiple of small's "+strings.Split(row, " (")[0], value/base[row])
				}
			})
			if err != nil {
				return fmt.Errorf("%s: %w", step.name, err)
			}
		}
		return nil
	}}
}

// fleetSystems returns the names of the servers that the flag --systems selects.
func (o options) fleetSystems() ([]string, error) {
	known, all := map[string]string{"stock": stock, "ours": ours, "leader": leader, "follower": follower}, "stock,ours,leader,follower"
	if o.other != "" {
		known["other"], known["other-leader"], known["other-follower"] = other, otherLeader, otherFollower
		all = "ours,other,leader,other-leader,follower,other-follower"
	}
	var names []string
	for key := range strings.SplitSeq(cmp.Or(o.chosen, all), ",") {
		if known[key] == "" {
			return nil, fmt.Errorf("--systems has the unknown server %q; choose from %s", key, all)
		}
		names = append(names, known[key])
	}
	return names, nil
}

// runFleets measures the scenarios whose name begins with the text of the flag --only.
func runFleets(ctx context.Context, o options) error {
	chosen, err := o.fleetSystems()
	if err != nil {
		return err
	}
	if err := os.Setenv("GOMEMLIMIT", shippedMemoryLimit); err != nil { // for the servers; this process has already read it
		return err
	}
	var outcomes []error
	for _, sc := range o.scenarios() {
		names := slices.DeleteFunc(slices.Clone(chosen), func(name string) bool { return sc.systems != nil && !slices.Contains(sc.systems, name) })
		if strings.HasPrefix(sc.name, o.only) && len(names) > 0 && ctx.Err() == nil {
			outcomes = append(outcomes, sc.run(ctx, o, names))
		}
	}
	if len(outcomes) == 0 {
		return errors.New("no fleet matches --only and --systems; the top of scripts/bench lists them")
	}
	return errors.Join(outcomes...)
}

// run measures the servers in turns and prints the table. A round that fails does not stop the others.
func (sc scenario) run(ctx context.Context, o options, names []string) error {
	var r results
	var failed []error
	for round := range o.rounds {
		for i := 0; i < len(names) && ctx.Err() == nil; i++ {
			name := names[(i+round)%len(names)] // each round begins with another server
			progress("%s, round %d of %d: %s", sc.name, round+1, o.rounds, name)
			with := func(f func(*system) error) error { return withSystem(ctx, o, name, f) }
			err := sc.measure(ctx, with, func(row string, value float64) { r.add(row, name, value) })
			r.add("round could not be measured", name, countFailure("the round", err))
			if err != nil {
				failed = append(failed, fmt.Errorf("%s at %s: %w", sc.name, name, err))
			}
		}
	}
	fmt.Printf("\n%s: %s\n", sc.name, sc.title)
	r.printFleet(os.Stdout, names)
	return errors.Join(append(failed, ctx.Err())...)
}

// withSystem calls f with a fresh server or cluster, in which the server with the given name comes first.
func withSystem(ctx context.Context, o options, name string, f func(*system) error) error {
	dir, err := os.MkdirTemp("", "namesrv-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	cluster, isFollower := map[string]string{follower: leader, otherFollower: otherLeader}[name]
	s, err := start(ctx, o, dir, cmp.Or(cluster, name))
	if err != nil {
		return err
	}
	defer s.stop()
	if isFollower {
		slices.Reverse(s.addrs)
		slices.Reverse(s.pids)
	}
	return f(s)
}

// printFleet writes the table of a scenario. It shows the range beside the median, which would hide a single bad round.
func (r *results) printFleet(w io.Writer, names []string) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	to := stock
	if slices.Contains(names, other) {
		to = other
	}
	fmt.Fprintf(t, "median (lowest–highest); of three peers, the largest\t%s\tours : %s\t\n", strings.Join(names, "\t"), to)
	for _, row := range r.order {
		fmt.Fprintf(t, "%s\t", row)
		for _, name := range names {
			fmt.Fprintf(t, "%s\t", withRange(r.values[row][name]))
		}
		share := 0.0
		if !slices.Contains(r.values[row][to], 0) {
			share = r.ratio(row, ours, to)
		}
		fmt.Fprintf(t, "%s\t\n", ratio(share))
	}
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
