package simulator

import (
	"math"
	"slices"
)

// Shrink looks for a shorter schedule that breaks the same promise. It calls run for each candidate, and returns the
// smallest one that failed, with its result. The order of goroutines differs between runs, so it can keep a needless step.
func Shrink(s Schedule, failed Result, run func(Schedule) Result) (Schedule, Result) {
	keep := func(candidate Schedule, result Result) {
		at := result.Failure.At
		candidate.Steps = slices.DeleteFunc(slices.Clone(candidate.Steps), func(step Step) bool { return step.at > at })
		candidate.Until = math.Ceil((at + 2*registerPeriod).Seconds()) // without other steps, it may fail a little later
		s, failed = candidate, result
	}
	stillFails := func(candidate Schedule) bool {
		result := run(candidate)
		isSame := result.Failure != nil && result.Failure.Promise == failed.Failure.Promise
		if isSame {
			keep(candidate, result)
		}
		return isSame
	}
	keep(s, failed)
	for size := (len(s.Steps) + 1) / 2; size > 0; size /= 2 {
		for i := 0; i < len(s.Steps); {
			candidate := s
			candidate.Steps = slices.Delete(slices.Clone(s.Steps), i, min(i+size, len(s.Steps)))
			if !stillFails(candidate) {
				i += size
			}
		}
	}
	for _, simplify := range simplifications {
		candidate := s
		candidate.Groups = slices.Clone(s.Groups)
		if simplify(&candidate.Layout); candidate.Layout.String() != s.Layout.String() {
			stillFails(candidate)
		}
	}
	return s, failed
}

// simplifications remove traits from a layout. They keep all programs, because steps refer to them by name.
var simplifications = []func(*Layout){
	func(l *Layout) { l.RoundTripMS, l.WAN, l.WANReplicas = 0, false, false },
	func(l *Layout) { l.SnapshotBytes = 0 },
	func(l *Layout) {
		for i, g := range l.Groups {
			l.Groups[i] = Group{Mode: g.Mode, Slaves: g.Slaves, On: g.On, Knows: g.Knows}
		}
	},
}
