package controller

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
)

// The search drives the real election code through every order of a group's events, breadth first. It reports the
// shortest path to each kind of fault, with the state after each step. To replay any path:
//
//	go test ./internal/nameserver/controller -v -run 'TestSearch$/healthy' -steps 'kill S,append,unmount M'

var stepsFlag = flag.String("steps", "", "print the states of these steps of the search, instead of searching")

type searchCase struct {
	name      string
	begin     func(*world)
	size      int // of the group
	depth     int
	maxLosses int      // how often a log is damaged
	without   []string // kinds of steps
}

// allKinds returns the cases with all kinds of steps.
func allKinds(depth int) []searchCase {
	return []searchCase{
		{name: "healthy pair", begin: healthyGroup, size: 2, depth: depth, maxLosses: 1},
		{name: "new pair", begin: newBrokers, size: 2, depth: depth, maxLosses: 1},
		{name: "converted pair", begin: stoppedPlainGroup, size: 2, depth: depth, maxLosses: 1},
	}
}

// TestSearch is a short form of TestDeepSearch and TestLongSearch.
func TestSearch(t *testing.T) { search(t, allKinds(3)...) }

type pathStep struct {
	name   string
	parent *pathStep
}

func (p *pathStep) names() []string {
	if p.parent == nil {
		return nil
	}
	return append(p.parent.names(), p.name)
}

func search(t *testing.T, cases ...searchCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if *stepsFlag != "" {
					t.Log(replay(c, strings.Split(*stepsFlag, ",")))
					return
				}
				states, first := explore(c)
				t.Logf("%d states within %d steps", states, c.depth)
				byText := func(a, b outcome) int { return strings.Compare(a.what, b.what) }
				for _, o := range slices.SortedFunc(maps.Keys(first), byText) {
					if o.isAccepted {
						t.Logf("accepted: %s: %s", o.what, strings.Join(first[o], ","))
					} else {
						t.Errorf("%s:\n%s", o.what, replay(c, first[o]))
					}
				}
			})
		})
	}
}

// explore returns the number of states, and the first path to each outcome.
func explore(c searchCase) (states int, first map[outcome][]string) {
	var w *world
	first, isLost := make(map[outcome][]string), false
	w = newWorld(c, func(o outcome) {
		if isLost = isLost || o.isLoss; first[o] == nil {
			first[o] = w.path.names()
		}
	})
	c.begin(w)
	frontier, seen := []*worldState{w.save()}, make(map[uint64]bool)
	for depth := 1; depth <= c.depth; depth++ {
		var next []*worldState
		for n, state := range frontier {
			w.load(state)
			for _, step := range w.steps() {
				w.load(state)
				w.path, isLost = &pathStep{step.String(), state.path}, false
				step.run()
				reached := w.save()
				if key := reached.key(); !isLost && !seen[key] {
					if seen[key] = true; depth < c.depth {
						next = append(next, reached)
					}
				}
			}
			frontier[n] = nil
		}
		frontier = next
	}
	return len(seen), first
}

const failureMark = "FAILURE:"

// replay returns the state after each of some steps, and the outcomes.
func replay(c searchCase, names []string) string {
	var text strings.Builder
	c.without = nil
	w := newWorld(c, func(o outcome) {
		if o.isAccepted {
			fmt.Fprintln(&text, "  accepted:", o.what)
		} else {
			fmt.Fprintln(&text, " ", failureMark, o.what)
		}
	})
	c.begin(w)
	for _, name := range names {
		steps := w.steps()
		at := slices.IndexFunc(steps, func(s searchStep) bool { return s.String() == name })
		if at < 0 {
			return text.String() + name + " is not possible"
		}
		steps[at].run()
		fmt.Fprintf(&text, "%-16s %s\n", name, w.describe())
	}
	return text.String()
}

func (w *world) describe() string {
	var parts []string
	for i, b := range w.brokers[:w.size] {
		state := []string{"down", "starts", "runs"}[compareBool(b.isUp, false)+compareBool(b.isRunning, false)]
		parts = append(parts, fmt.Sprintf("%c=%d %s %q %v", "MST"[i], b.id, state, b.log, b.epochs))
	}
	if r := w.record(); r != nil {
		parts = append(parts, fmt.Sprintf("acked %q, master %d, epoch %d, in sync %v, had %v, restarted %t",
			w.acked, r.Master, r.MasterEpoch, r.InSync, w.recorded(), r.Restarted))
		if wait := w.currentWait(); wait != nil {
			parts = append(parts, fmt.Sprint(wait.Cause, " ", wait.Awaited, ": ", wait.Command, " ", wait.Args))
		}
	}
	return strings.Join(parts, "; ")
}
