package main

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"text/tabwriter"
	"time"
)

// Names of the rows in the printed table for measurements without load, such as memory.
const (
	rowStart  = "start to first answer (ms)"
	rowEmpty  = "memory when empty (MiB)"
	rowMemory = "memory with the large tables (MiB)"
	rowFill   = "registering the large tables (s)"
	rowKill   = "leader killed to next write (ms)"
)

// results contains all measurements, by row of the printed table and by measured server.
type results struct {
	order  []string // names of the table rows in the order of printing
	values map[string]map[string][]float64
	p99    map[string]map[string][]float64 // response times under load, in microseconds
	cpu    map[string]map[string][]float64 // processor time per answer under load, in microseconds
}

func (r *results) add(row, system string, value float64) {
	if r.values == nil {
		r.values, r.p99, r.cpu = map[string]map[string][]float64{}, map[string]map[string][]float64{}, map[string]map[string][]float64{}
	}
	if r.values[row] == nil {
		r.values[row], r.p99[row], r.cpu[row] = map[string][]float64{}, map[string][]float64{}, map[string][]float64{}
		r.order = append(r.order, row)
	}
	r.values[row][system] = append(r.values[row][system], value)
}

func (r *results) addRate(row, system string, o outcome) {
	r.add(row, system, o.rate)
	r.p99[row][system] = append(r.p99[row][system], float64(o.p99.Microseconds()))
	r.cpu[row][system] = append(r.cpu[row][system], float64(o.cpu.Nanoseconds())/1e3)
}

// median returns the median of the values, or 0 if there are none.
func median(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}
	s := slices.Sorted(slices.Values(values))
	if len(s)%2 == 1 {
		return s[len(s)/2]
	}
	return (s[len(s)/2-1] + s[len(s)/2]) / 2
}

func (r *results) of(row, system string) float64 { return median(r.values[row][system]) }

// ratios divides the first measurement of one server by the first measurement of another server, then the second by the
// second, and so on.
func (r *results) ratios(row, system, to string) []float64 {
	return quotients(r.values[row][system], r.values[row][to])
}

func quotients(values, others []float64) (ratios []float64) {
	for i := range min(len(values), len(others)) {
		ratios = append(ratios, values[i]/others[i])
	}
	return ratios
}

// ratio compares the measurements of two servers. It divides each measurement of the first server by one of the second
// server from about the same time, and returns the median of the quotients. If the speed of the machine changes, this
// is more reliable than dividing two medians.
func (r *results) ratio(row, system, to string) float64 { return median(r.ratios(row, system, to)) }

// print writes the table of all measurements. Below the table, it says which performance goals this name server meets.
func (r *results) print(w io.Writer) {
	systems := []string{stock, ours, leader, follower, echo}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprint(t, "median\t")
	for _, s := range systems {
		fmt.Fprintf(t, "%s\t", s)
	}
	fmt.Fprintln(t, "ours : stock\tleader : ours\tfollower : ours\t")
	for _, row := range r.order {
		fmt.Fprintf(t, "%s\t", row)
		for _, s := range systems {
			fmt.Fprintf(t, "%s\t", number(r.of(row, s)))
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t\n", ratio(r.ratio(row, ours, stock)), ratio(r.ratio(row, leader, ours)), ratio(r.ratio(row, follower, ours)))
		if p99 := r.p99[row]; len(p99) > 0 {
			r.printDetail(t, systems, "its p99", p99, 10*time.Microsecond)
			r.printDetail(t, systems, "its processor time per answer", r.cpu[row], 10*time.Nanosecond)
		}
	}
	t.Flush()
	fmt.Fprintln(w)
	for _, verdict := range r.compareWithGoals() {
		fmt.Fprintln(w, verdict)
	}
}

// printDetail adds a line to the table, such as the processor time per answer. The line contains the median for each
// server.
func (r *results) printDetail(t io.Writer, systems []string, what string, micros map[string][]float64, unit time.Duration) {
	fmt.Fprintf(t, "%s\t", what)
	for _, s := range systems {
		fmt.Fprintf(t, "%s\t", duration(median(micros[s]), unit))
	}
	fmt.Fprintln(t, "\t\t\t")
}

// goals lists the lowest acceptable ratios between the speed of two servers.
var goals = []struct {
	row, system, to string
	least           float64
}{
	{rowDeep, ours, stock, 5},
	{rowDeep, leader, ours, 0.5},
	{rowDeep, follower, ours, 0.4},
	{rowWide, ours, echo, 0.8},
	{rowWide, leader, ours, 0.6},
	{rowWide, follower, ours, 0.5},
	{rowKVWrite, leader, ours, 0.8},
	{rowChanged, ours, stock, 2},
	{rowChanged, follower, stock, 1},
}

// compareWithGoals compares the measurements with the performance goals.
func (r *results) compareWithGoals() (all []string) {
	verdict := func(what string, got float64, ok bool) {
		word := "met"
		if !ok {
			word = "MISSED"
		}
		all = append(all, fmt.Sprintf("%-6s %s: %.2f", word, what, got))
	}
	for _, g := range goals {
		if r.values[g.row] != nil {
			got := r.ratio(g.row, g.system, g.to)
			verdict(fmt.Sprintf("%s, %s : %s, at least %.2f", g.row, g.system, g.to, g.least), got, got >= g.least)
		}
	}
	for _, system := range []string{ours, leader, follower} {
		if got := median(quotients(r.values[rowView][system], r.values[rowDeep][system])); got > 0 {
			verdict(fmt.Sprintf("routes at %s, with : without a view, at least 0.90", system), got, got >= 0.9)
		}
	}
	if r.values[rowMemory] != nil {
		memory, fill := r.ratio(rowMemory, ours, stock), r.ratio(rowFill, ours, stock)
		verdict("memory with the large tables, share of stock, at most 1/14", memory, memory <= 1.0/14)
		verdict("registering the large tables, share of stock, at most 0.50", fill, fill <= 0.5)
	}
	if begin := r.of(rowStart, ours); begin > 0 {
		verdict("start from an empty directory in ms, under 300", begin, begin < 300)
	}
	if kill := r.of(rowKill, leader); kill > 0 {
		verdict("leader killed to next write in ms, at most 1000", kill, kill <= 1000)
	}
	return all
}

func number(v float64) string {
	switch {
	case v == 0:
		return "–"
	case v < 100:
		return strconv.FormatFloat(v, 'f', 1, 64)
	}
	return strconv.FormatFloat(v, 'f', 0, 64)
}

func duration(micros float64, unit time.Duration) string {
	if micros == 0 {
		return "–"
	}
	return time.Duration(micros * 1e3).Round(unit).String()
}

func ratio(v float64) string {
	if v == 0 {
		return "–"
	}
	return strconv.FormatFloat(v, 'f', 2, 64)
}
