package simulator

import "testing"

// TestShrink hides a step that always fails among harmless ones.
func TestShrink(t *testing.T) {
	culprit := action("culprit", func(w *world) { w.broken(ownCheck, "", "as intended") })
	s := Schedule{Seed: 1, Voters: 1, SnapshotBytes: 8000, Groups: []Group{{Uses217: true}}, Steps: []Step{
		Drain("a").At(1), Crash("n0").At(2).For(1), culprit.At(5), Undrain("a").At(4), Wipe("a").At(60),
	}}
	shrunk, result := Shrink(s, Run(t, s), func(s Schedule) Result { return Run(t, s) })
	const want = "Schedule{Seed: 1, Layout: Layout{Voters:1, Groups:[]Group{{}}}, Until: 65, Steps: []Step{\n\tculprit().At(5),\n}}"
	if shrunk.String() != want || result.Failure == nil {
		t.Errorf("got %v with the failure %v, want %s", shrunk, result.Failure, want)
	}
}
