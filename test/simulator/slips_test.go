package simulator

import "testing"

// playSteps is like play, but ends with the last step instead of waiting until the cluster is calm.
func playSteps(t *testing.T, layout Layout, steps ...Step) Result {
	t.Helper()
	end := step("end", func(w *world) func() { w.end(); return nil })
	return play(t, layout, append(steps, end.At(steps[len(steps)-1].at.Seconds()))...)
}

// TestSharedAddressWinsOneVote promises that a voter does not vote for two candidates with one address. n0 cannot win,
// because it has missed an election. The others get its pre-vote, and their disks then release them into the same term.
func TestSharedAddressWinsOneVote(t *testing.T) {
	playSteps(t, Layout{Voters: 3, Sites: 3, RoundTripMS: 30, Groups: []Group{{}}},
		Misadvertise("n2", "n1").At(4), Crash("n0").At(6).For(5),
		Cut("n1", "n2").At(10).For(6), DiskHangs("n1").At(11).For(2.5), DiskHangs("n2").At(11).For(2.5),
		ExpectWrites("n2").At(17))
}

// TestRevertedSingleServer promises that a server with a volume from before its growth rejoins the grown cluster.
func TestRevertedSingleServer(t *testing.T) {
	layout := Layout{Voters: 1, Spares: 2, Groups: []Group{{}}}
	playSteps(t, layout, Copy("n0").At(2), Grow().At(3), Revert("n0").At(12).For(5),
		ExpectMembers().At(20), ExpectWrites("n0").At(20))
}

// TestRevertedSingleServerAcrossRegions promises the same with the wan profile, whose leader takes longer to connect.
func TestRevertedSingleServerAcrossRegions(t *testing.T) {
	layout := Layout{Voters: 1, Spares: 2, Sites: 3, RoundTripMS: 400, WAN: true, Groups: []Group{{}}}
	playSteps(t, layout, Copy("n0").At(8), Grow().At(9), Revert("n0").At(30).For(20), ExpectMembers().At(55))
}

// TestCloneStaysRefused promises that a clone does not take over while its original restarts.
func TestCloneStaysRefused(t *testing.T) {
	result := playSteps(t, threePeers, Clone("n1", 2).At(3), Stop("n1").At(4).For(4),
		ExpectMembers().At(12), ExpectWrites("n1").At(12))
	if result.Reached[cloneRefusedAlone] == 0 {
		t.Error("the clone was not refused while its original was down")
	}
}
