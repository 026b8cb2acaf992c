//go:build system || long

package main

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"namesrv/test/system/harness"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// TestChaos promises that random faults neither lose a write, nor cause a stale read, nor remove a live broker. The
// long form of the test uses more random seeds, which give other schedules of faults.
func TestChaos(t *testing.T) {
	seeds, duration := harness.ShortOrLong(2, 20), harness.ShortOrLong(20*time.Second, 30*time.Second)
	binary := harness.Binary(t)
	var wg sync.WaitGroup
	running := make(chan struct{}, seedsAtOnce)
	for seed := uint64(1); seed <= uint64(seeds); seed++ {
		running <- struct{}{}
		wg.Go(func() {
			defer func() { <-running }()
			t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
				runSeed(t, options{binary: binary, dir: t.TempDir(), seed: seed, duration: duration})
			})
		})
	}
	wg.Wait()
}

// seedsAtOnce is how many seeds run at the same time. Each has its own network and disks, and needs almost one processor.
const seedsAtOnce = 2

func runSeed(t *testing.T, o options) {
	v, err := run(harness.Context(t, o.duration+6*time.Minute), o)
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	v.print(&text)
	t.Log(text.String())
	if len(v.violations) > 0 {
		t.Errorf("%d violations", len(v.violations))
	}
}

// TestScheduleDependsOnSeed promises that the same random seed always gives the same schedule of faults, so that a
// failed test can be repeated.
func TestScheduleDependsOnSeed(t *testing.T) {
	a, b := fmt.Sprint(newSchedule(7, time.Minute, true)), fmt.Sprint(newSchedule(7, time.Minute, true))
	if a != b {
		t.Errorf("one seed has two schedules:\n%s\n%s", a, b)
	}
	if a == fmt.Sprint(newSchedule(8, time.Minute, true)) {
		t.Error("two seeds have the same schedule")
	}
	for _, f := range newSchedule(7, 10*time.Minute, false) {
		if f.links {
			t.Errorf("a schedule without cut links contains %s", f)
		}
	}
}

// TestHistoryCheck promises that the linearizability check accepts correct histories and rejects others. If it accepted
// all of them, TestChaos would pass with a broken server.
func TestHistoryCheck(t *testing.T) {
	type op struct {
		in        input
		call, end int64
		value     string
		how       outcome
	}
	put := func(v string, call, end int64) op {
		return op{in: input{op: "put", value: v}, call: call, end: end}
	}
	get := func(v string, call, end int64) op {
		return op{in: input{op: "get"}, call: call, end: end, value: v}
	}
	remove := func(uncertain bool, call, end int64) op {
		return op{in: input{op: "delete", uncertain: uncertain}, call: call, end: end}
	}
	lost := op{in: input{op: "put", value: "x"}, call: 5, how: unknown}
	broker := func(name, v string, call int64, how outcome) op {
		if name == "route" {
			return op{in: input{op: name}, call: call, end: call + 1, value: v, how: how}
		}
		return op{in: input{op: name, value: v}, call: call, end: call + 1, how: how}
	}
	first, second := broker("register", "1", 1, succeeded), broker("register", "2", 3, succeeded)
	secondIsolated := broker("register", "2", 3, isolated)
	tests := []struct {
		name string
		ops  []op
		good bool
	}{
		{"read after write", []op{put("a", 1, 2), get("a", 3, 4)}, true},
		{"lost write", []op{put("a", 1, 2), get("", 3, 4)}, false},
		{"stale value", []op{put("a", 1, 2), put("b", 3, 4), get("a", 5, 6)}, false},
		{"second read is older", []op{put("a", 1, 2), put("b", 3, 10), get("b", 4, 5), get("a", 6, 7)}, false},
		{"overlapping", []op{put("a", 1, 4), put("b", 2, 3), get("a", 5, 6)}, true},
		{"deleted", []op{put("a", 1, 2), remove(false, 3, 4), get("a", 5, 6)}, false},
		{"deleted, uncertain", []op{put("a", 1, 2), remove(true, 3, 4), get("a", 5, 6)}, true},
		{"unanswered, seen later", []op{put("a", 1, 2), lost, get("a", 6, 7), get("x", 8, 9)}, true},
		{"unanswered, never seen", []op{put("a", 1, 2), lost, get("a", 6, 7)}, true},
		{"unanswered, seen and lost", []op{put("a", 1, 2), lost, get("x", 6, 7), get("a", 8, 9)}, false},
		{"outdated route", []op{first, second, broker("route", "1", 5, succeeded)}, false},
		{"outdated route, alone", []op{first, second, broker("route", "1", 5, isolated)}, true},
		{"invented route, alone", []op{first, broker("route", "2", 5, isolated)}, false},
		{"accepted alone, handed over", []op{first, secondIsolated, broker("route", "1", 5, succeeded), broker("route", "2", 7, succeeded)}, true},
		{"handed over and lost", []op{first, secondIsolated, broker("route", "2", 5, succeeded), broker("route", "1", 7, succeeded)}, false},
		{"unregistered alone", []op{first, broker("unregister", "", 3, isolated), broker("route", "1", 5, succeeded), broker("route", "", 7, succeeded)}, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			h := newHistory()
			for i, o := range tt.ops {
				o.in.key = "k"
				h.add(i, o.call, o.in, o.value, o.how)
				if o.how == succeeded || o.in.isRead() {
					h.ops["k"][len(h.ops["k"])-1].Return = o.end
				}
			}
			if r := h.check(10 * time.Second); (len(r.wrong) == 0) != tt.good || len(r.undecided) > 0 {
				t.Errorf("wrong %v, undecided %v; want linearizable: %v", r.wrong, r.undecided, tt.good)
			}
		})
	}
}
