package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"namesrv/test/system/harness"
	"namesrv/test/system/replicas"
)

// options are the settings from the command line.
type options struct {
	binary   string
	dir      string
	seed     uint64
	duration time.Duration // how long to cause faults
}

// refuses reports whether the peers run with --on-no-leader refuse, as they do for every third seed.
func (o options) refuses() bool { return o.seed%3 == 2 }

const (
	voters      = 3
	peers       = voters + 2 // the voters come first in the cluster, and the others are read replicas
	liveBrokers = 12
	liveTimeout = 10 * time.Second
	checkLimit  = 2 * time.Minute // time limit for the linearizability check of all histories
)

// result describes the faults, the requests of the clients and the violations that were found.
type result struct {
	seed       uint64
	refuse     bool // whether the peers ran with --on-no-leader refuse
	took       time.Duration
	links      bool     // whether links between peers could be cut
	disks      bool     // whether disks could be filled and frozen
	wan        []string // IDs of the peers with the WAN profile
	schedule   []string
	faults     map[string]int
	ops        map[string]*outcomeCounts
	histories  checkResult
	kept       int     // number of acknowledged keys that all peers must have
	compared   int     // number of responses that were compared between peers
	checksumAt float64 // log index at which the peers have compared their checksums
	live       harness.Seen
	renewed    int
	churned    int // number of brokers that were started during the faults
	elections  *electionLoad
	violations []string
}

// run starts a cluster and clients, causes faults, and checks what the clients saw. Wrong behaviour of the servers is
// part of the result. It does not lead to an error.
func run(ctx context.Context, o options) (*result, error) {
	c, network, err := newCluster(o)
	if err != nil {
		return nil, err
	}
	disks, err := mountDisks(c)
	defer func() {
		for _, d := range disks {
			_ = d.Close()
		}
		c.Kill()
		if network != nil {
			_ = network.Close()
		}
	}()
	if err != nil && !errors.Is(err, harness.ErrUnable) {
		return nil, err
	}
	r := &result{seed: o.seed, refuse: o.refuses(), links: network != nil, disks: len(disks) == peers, wan: mixProfiles(c, o.seed)}
	if err := replicas.Start(ctx, c.Nodes[:voters], c.Nodes[voters:]); err != nil {
		return nil, err
	}
	return r, r.exercise(ctx, &injector{cluster: c, network: network, disks: disks, refuse: r.refuse}, o)
}

// exercise starts brokers and clients at a running cluster, causes the faults, and runs all checks.
func (r *result) exercise(ctx context.Context, in *injector, o options) error {
	c := in.cluster
	brokers := harness.Registrations("live", liveBrokers, liveTimeout)
	load, end := context.WithCancel(ctx)
	defer end()
	fleet := harness.NewFleet(ctx, brokers, 2*time.Second, c.Clients()...)
	defer fleet.Stop()
	if err := awaitBrokers(ctx, c, brokers); err != nil {
		return err
	}
	watching, stopWatch := context.WithCancel(ctx)
	defer stopWatch()
	watch := harness.NewWatch(watching, brokers, 50*time.Millisecond, c.Clients()...)
	cs := startClients(load, o, c.Clients())
	defer cs.close()

	r.elections = startElections(ctx, o.seed, c.Clients())
	defer r.elections.stop()
	in.churn = startChurn(ctx, o.seed, c.Clients())
	defer in.churn.stop()
	r.injectFaults(ctx, in, o)
	r.elections.endFaults()
	stopWatch()
	r.live, r.renewed, r.churned = watch.Wait(), fleet.Renewed(), in.churn.count()
	end()
	cs.wg.Wait()
	settling, cancel := context.WithTimeout(ctx, settleLimit)
	defer cancel()
	if err := in.churn.awaitRoutes(settling, c.Nodes, 0); err != nil {
		r.addViolation("at the end: %v", err)
	}
	r.check(ctx, c, cs)
	return ctx.Err()
}

// injectFaults causes all faults of the schedule. Then it ends all faults and waits until the cluster is ready.
func (r *result) injectFaults(ctx context.Context, in *injector, o options) {
	in.began, in.counts = time.Now(), map[string]int{}
	if err := in.run(ctx, newSchedule(o.seed, o.duration, r.links)); err != nil {
		r.addViolation("%v", err)
	}
	in.churn.endChanges()
	r.violations = append(r.violations, in.wrong...)
	r.took, r.schedule, r.faults = time.Since(in.began), in.log, in.counts
	if err := repair(ctx, in.cluster, in.network); err != nil {
		r.addViolation("after all faults: %v", err)
	}
}

// newCluster prepares the peers. As root on Linux, they run on simulated hosts, so that the links between them can be
// cut.
func newCluster(o options) (*harness.Cluster, *harness.Network, error) {
	file := filepath.Join(o.dir, "namesrv.properties")
	if err := os.WriteFile(file, []byte("enableControllerInNamesrv=true\n"), 0o644); err != nil {
		return nil, nil, err
	}
	flags := []string{"-c", file}
	if o.refuses() {
		flags = append(flags, "--on-no-leader", "refuse")
	}
	network, err := harness.NewNetwork(peers)
	if errors.Is(err, harness.ErrUnable) {
		c, err := harness.NewCluster(o.binary, o.dir, peers, flags...)
		return c, nil, err
	}
	if err != nil {
		return nil, nil, err
	}
	c, err := network.NewCluster(o.binary, o.dir, flags...)
	if err != nil {
		return nil, nil, errors.Join(err, network.Close())
	}
	return c, network, nil
}

// repair restores the links between all peers, and waits until all peers are ready.
func repair(ctx context.Context, c *harness.Cluster, network *harness.Network) error {
	if network != nil {
		if err := network.Heal(); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return c.AwaitReady(ctx)
}

// addViolation adds a description of wrong server behaviour to the result.
func (r *result) addViolation(format string, args ...any) {
	r.violations = append(r.violations, fmt.Sprintf(format, args...))
}

// check checks the histories of the clients and the final data of the peers.
func (r *result) check(ctx context.Context, c *harness.Cluster, cs *clients) {
	r.ops, r.histories = cs.hist.counts, cs.hist.check(checkLimit)
	r.violations = append(r.violations, r.histories.wrong...)
	r.violations = append(r.violations, r.elections.check(ctx)...)
	for _, miss := range r.live.Misses {
		r.addViolation("a live broker is missing: %s", miss)
	}
	r.kept = len(cs.kept)
	for _, n := range c.Nodes {
		if err := hasKeys(ctx, n, cs.kept); err != nil {
			r.addViolation("%v", err)
		}
	}
	if err := replicas.AwaitRoles(ctx, c.Nodes[:voters], c.Nodes[voters:]); err != nil {
		r.addViolation("%v", err)
	}
	var err error
	if r.compared, err = sameResponses(ctx, c); err != nil {
		r.addViolation("%v", err)
	}
	if r.checksumAt, err = c.SameTables(ctx); err != nil {
		r.addViolation("%v", err)
	}
}

// print writes the numbers of faults and requests. If a check failed, it also writes the schedule of the faults, and
// describes each violation.
func (r *result) print(w io.Writer) {
	where := "including cut links"
	if !r.links {
		where = "without cut links, which need root"
	}
	if !r.disks {
		where += ", without disk faults, which need root and loop devices"
	}
	if r.refuse {
		where += ", with --on-no-leader refuse"
	}
	fmt.Fprintf(w, "seed %d: %v of faults, %s; peers with the WAN profile: %v\n", r.seed, r.took.Round(time.Second), where, r.wan)
	fmt.Fprintf(w, "  faults:")
	total := 0
	for _, name := range slices.Sorted(maps.Keys(r.faults)) {
		fmt.Fprintf(w, " %s %d,", name, r.faults[name])
		total += r.faults[name]
	}
	fmt.Fprintf(w, " %d in total\n", total)
	for _, op := range slices.Sorted(maps.Keys(r.ops)) {
		t := r.ops[op]
		fmt.Fprintf(w, "  %-10s %6d succeeded, %5d refused, %4d with unknown outcome, %4d answered alone\n", op, t.succeeded, t.refused, t.unknown, t.isolated)
	}
	fmt.Fprintf(w, "  histories: %d with %d operations, %d linearizable, %d not, %d undecided\n", r.histories.keys, r.histories.ops,
		r.histories.keys-len(r.histories.wrong)-len(r.histories.undecided), len(r.histories.wrong), len(r.histories.undecided))
	fmt.Fprintf(w, "  live brokers: %d renewals; %v\n", r.renewed, r.live)
	fmt.Fprintf(w, "  brokers that come and go: %d starts\n", r.churned)
	fmt.Fprintf(w, "  elections: %v\n", r.elections)
	fmt.Fprintf(w, "  at the end: %d acknowledged keys checked at each peer, %d answers compared between peers, checksums at entry %.0f\n", r.kept, r.compared, r.checksumAt)
	fmt.Fprintf(w, "  violations: %d\n", len(r.violations))
	if len(r.violations) == 0 {
		return
	}
	fmt.Fprintf(w, "\nschedule of seed %d:\n%s\n", r.seed, strings.Join(r.schedule, "\n"))
	for _, text := range r.violations {
		fmt.Fprintf(w, "\nVIOLATION: %s\n", text)
	}
}
