package main

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
)

// printBuilds writes a table that compares two builds of this name server. It shows the figures of a single server,
// and of a leader and a follower in a cluster of three.
func (r *results) printBuilds(w io.Writer) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "median (lowest–highest)\tthis build\tother build\tthis : other\t")
	for _, row := range r.order {
		printPairs(t, row, r.values[row])
		if cpu := r.cpu[row]; len(cpu) > 0 {
			printPair(t, "leader : single server", r.ratios(row, leader, ours), r.ratios(row, otherLeader, other))
			printPair(t, "follower : single server", r.ratios(row, follower, ours), r.ratios(row, otherFollower, other))
			printPairs(t, "processor time per answer (µs)", cpu)
		}
	}
	t.Flush()
	fmt.Fprintln(w, "\nA difference counts only if the ranges do not overlap.")
}

// printPairs prints the results of one kind of measurement, below the given title. Each line compares two builds of the
// name server: as a single server, as the leader of a cluster, or as a follower.
func printPairs(t io.Writer, title string, values map[string][]float64) {
	fmt.Fprintf(t, "%s\t\t\t\t\n", title)
	printPair(t, "single server", values[ours], values[other])
	printPair(t, leader, values[leader], values[otherLeader])
	printPair(t, follower, values[follower], values[otherFollower])
}

func printPair(t io.Writer, title string, this, other []float64) {
	if len(this) == 0 {
		return // this kind of server has no measurements for this row
	}
	fmt.Fprintf(t, "%s\t%s\t%s\t%s\t\n", title, withSpread(this), withSpread(other), ratio(median(this)/median(other)))
}

func withSpread(values []float64) string {
	format := number
	if median(values) < 1 {
		format = ratio
	}
	return fmt.Sprintf("%s (%s–%s)", format(median(values)), format(slices.Min(values)), format(slices.Max(values)))
}
