package simulator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Result is what a run has done and found.
type Result struct {
	Simulated     time.Duration
	Steps, Checks Counts
	Reached       Counts   // rare paths of the product, see RarePaths
	Failure       *Failure // the first broken promise, or nil
	Log           []string // the steps, the clients' writes, and everything that the programs have logged
}

// SaveLog writes the timeline and the failure of a seed to a temporary file, and returns its path.
func (r Result) SaveLog(seed uint64) (string, error) {
	file, err := os.CreateTemp("", fmt.Sprintf("namesrv-seed-%d-*.log", seed))
	if err != nil {
		return "", err
	}
	_, err = fmt.Fprintf(file, "%s\n%v\n", strings.Join(r.Log, "\n"), r.Failure)
	return file.Name(), errors.Join(err, file.Close())
}

// Counts counts things by their kind.
type Counts map[string]int

// Add adds other counts.
func (c Counts) Add(other Counts) {
	for kind, n := range other {
		c[kind] += n
	}
}

func (c Counts) String() string {
	var text strings.Builder
	for _, kind := range slices.Sorted(maps.Keys(c)) {
		fmt.Fprintf(&text, "%12d  %s\n", c[kind], kind)
	}
	return text.String()
}

// Failure is a broken promise.
type Failure struct {
	Promise  Promise
	At       time.Duration
	What     string
	Layout   Layout
	Timeline []string // the last steps, and the last log lines about the subject
}

func (f *Failure) Error() string {
	return fmt.Sprintf("at %.1f s, the promise %q is broken: %s\n%v\n%s", f.At.Seconds(), f.Promise, f.What, f.Layout, strings.Join(f.Timeline, "\n"))
}

// expect counts a check, and ends the run unless it holds. The subject is the name of a group or a peer, or "".
func (w *world) expect(promise Promise, holds bool, subject string, what ...any) {
	if w.ctx.Err() != nil || w.restores > 0 && promise.isUndoneByRestore() {
		return
	}
	if w.result.Checks[string(promise)]++; !holds {
		text := fmt.Sprintf(what[0].(string), what[1:]...)
		w.result.Failure = &Failure{promise, time.Since(w.began), text, w.Layout, w.timeline.about(subject)}
		w.end()
	}
}

func (w *world) broken(promise Promise, subject string, what ...any) {
	w.expect(promise, false, subject, what...)
}

func (r reply) String() string {
	switch {
	case r.Frame == nil:
		return "no answer"
	case r.isOK() && r.isIsolated():
		return "ok, alone"
	case r.isOK():
		return "ok"
	}
	return fmt.Sprintf("code %d %.70q", r.Code, r.Remark)
}

func (r *route) String() string {
	return fmt.Sprintf("the route of %s at %s (%s)", r.topic, r.from, r.reply)
}

// timeline collects what happens. It has a lock of its own, because the peers write to it.
type timeline struct {
	began time.Time
	dir   string // differs between runs, so it is removed from paths

	mu       sync.Mutex // this mutex guards the fields below
	lines    []string
	election election // the last one
}

// election is the moment at which a new leader was ready.
type election struct {
	number int // counts from 1
	winner string
	term   int
	at     time.Time
}

func (t *timeline) add(who, what string) {
	what = strings.ReplaceAll(what, t.dir, "")
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lines = append(t.lines, fmt.Sprintf("%8.3f %-5s %s", time.Since(t.began).Seconds(), who, strings.TrimSpace(what)))
	if rest, isElection := strings.CutPrefix(what, "cluster: leading: term="); isElection {
		term, err := strconv.Atoi(strings.Fields(rest)[0])
		must(err)
		t.election = election{t.election.number + 1, who, term, time.Now()}
	}
}

func (t *timeline) all() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.lines)
}

func (t *timeline) lastElection() election {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.election
}

// about returns the last lines that help to understand what has happened to a group or a peer.
func (t *timeline) about(subject string) (chosen []string) {
	topics := []struct {
		pattern *regexp.Regexp
		room    int
	}{
		{regexp.MustCompile(`^ *\S+ step `), 12},
		{regexp.MustCompile(`^ *\S+ kv `), 4},
		{regexp.MustCompile(`leading|peer is (no longer )?alone: (its|after)`), 6},
		{regexp.MustCompile(fmt.Sprintf(`^ *\S+ %s\d? |(broker=|/|for )%[1]s\b`, cmp.Or(subject, "n"))), 13},
	}
	for _, line := range slices.Backward(t.all()) {
		for i := range topics {
			if topics[i].room > 0 && topics[i].pattern.MatchString(line) {
				topics[i].room--
				chosen = append(chosen, fmt.Sprintf("%.170s", line))
				break
			}
		}
	}
	slices.Reverse(chosen)
	return chosen
}

// logOf passes the log of a peer to the timeline until the peer is killed.
type logOf struct {
	timeline *timeline
	name     string
	alive    context.Context
}

var shorten = strings.NewReplacer("[INFO]  ", "", " cluster="+cluster, "")

func (l logOf) Write(line []byte) (int, error) {
	if l.alive.Err() == nil {
		l.timeline.add(l.name, shorten.Replace(string(line)))
	}
	return len(line), nil
}
