package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
	"namesrv/test/system/replicas"
)

// Columns of the table of --only replicas.
const (
	onlyVoters   = "3 voters"
	withReplicas = "3 voters, 2 replicas"
)

// probeInterval is the time between two requests. Without pauses, the figures would show how five processes share the
// processors of one machine.
const probeInterval = 10 * time.Millisecond

// probe is a kind of request whose response time is measured at one peer.
type probe struct {
	row, column string
	addr        string
	request     func() *rocketmq.Frame
}

// runReplicas measures response times in two clusters, of which one has distant replicas, and prints a table.
func runReplicas(ctx context.Context, o options) error {
	dir, err := os.MkdirTemp("", "namesrv-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	var probes []probe
	for i, column := range []string{onlyVoters, withReplicas} {
		d, err := replicas.NewDistant(o.binary, filepath.Join(dir, strconv.Itoa(i)), 2*i)
		if err != nil {
			return err
		}
		defer d.Close()
		if err := replicas.Start(ctx, d.Voters.Nodes, d.Replicas); err != nil {
			return err
		}
		voters := &system{names: []string{column}, addrs: d.Voters.Clients()}
		release, err := registerAll(ctx, voters, newBrokers(tableSize{routeBrokers, loadTopics}))
		if err != nil {
			return err
		}
		defer release()
		more, err := probesOf(ctx, d, column)
		if err != nil {
			return err
		}
		probes = append(probes, more...)
	}
	r, err := probeInTurns(ctx, o, probes)
	if err == nil {
		r.printReplicas()
	}
	return err
}

func probesOf(ctx context.Context, d *replicas.Distant, column string) ([]probe, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	lead, others, err := harness.FindLeader(ctx, d.Voters.Nodes)
	if err != nil {
		return nil, err
	}
	written := 0
	write := func() *rocketmq.Frame {
		written++
		return rocketmq.PutKV(kvNamespace, "probe", strconv.Itoa(written))
	}
	probes := []probe{{"write at the leader", column, lead.Client, write}, {"write at a follower", column, others[0].Client, write}}
	if len(d.Replicas) > 0 {
		route := func() *rocketmq.Frame { return rocketmq.RouteOf(topicNames(1)[0]) }
		probes = append(probes, probe{"route at a replica", column, d.Replicas[0].Client, route})
	}
	return probes, nil
}

// probeInTurns measures all probes in each round. The two clusters take turns for each row.
func probeInTurns(ctx context.Context, o options, probes []probe) (*results, error) {
	r := new(results)
	slices.SortStableFunc(probes, func(a, b probe) int { return strings.Compare(b.row, a.row) })
	for round := range o.rounds + 1 { // the first round is a warm-up and does not count
		progress("round %d of %d", round, o.rounds)
		slices.Reverse(probes)
		for _, p := range probes {
			took, err := p.measure(ctx, 2*o.each)
			if err != nil {
				return nil, fmt.Errorf("%s with %s: %w", p.row, p.column, err)
			}
			if round > 0 {
				r.add(p.row+", median (ms)", p.column, quantile(took, 0.5).Seconds()*1e3)
				r.add(p.row+", p99 (ms)", p.column, quantile(took, 0.99).Seconds()*1e3)
			}
		}
	}
	return r, nil
}

// measure sends requests over one connection for the duration d, and returns the sorted response times.
func (p probe) measure(ctx context.Context, d time.Duration) (took []time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, d+responseTimeout)
	defer cancel()
	conn, err := rocketmq.Dial(ctx, p.addr)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	tick := time.NewTicker(probeInterval)
	defer tick.Stop()
	for end := time.Now().Add(d); time.Now().Before(end); <-tick.C {
		request, began := p.request(), time.Now()
		if err := rocketmq.ErrorOf(conn.Call(ctx, request)); err != nil {
			return nil, err
		}
		took = append(took, time.Since(began))
	}
	slices.Sort(took)
	return took, nil
}

func (r *results) printReplicas() {
	fmt.Printf("\nreplicas: %v away in each direction, with local reads; one request every %v\n", replicas.Delay, probeInterval)
	t := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintf(t, "median (lowest–highest) of the rounds\t%s\t%s\twith : without\t\n", onlyVoters, withReplicas)
	for _, row := range r.order {
		values := r.values[row]
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t\n", row, withRange(values[onlyVoters]), withRange(values[withReplicas]), ratio(r.ratio(row, withReplicas, onlyVoters)))
	}
	t.Flush()
}
