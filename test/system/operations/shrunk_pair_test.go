//go:build system || long

package operations

import (
	"testing"

	"namesrv/test/system/harness"
)

// TestShrunkPairIsReported follows doctor's advice for an intended pair, and later removes the second peer. The first
// would then refuse to start with its flags, so doctor must say so.
func TestShrunkPairIsReported(t *testing.T) {
	harness.Parallel(t)
	first, second := harness.StartNode(t, "n1"), harness.StartNewcomer(t, "n2")
	harness.MustCommand(t, first, "cluster", "join", second.ID, second.Peer)
	first.Stop()
	first.AddFlags("--bootstrap-expect", "2", "--join", first.Peer+","+second.Peer)
	harness.Start(t, first)
	awaitFindings(t, first)

	harness.MustCommand(t, first, "cluster", "remove", second.ID)
	awaitFindings(t, first, "restart-fails n1")
	_, report, _ := harness.Command(t, first, "doctor")
	harness.CheckWords(t, report, "--bootstrap-expect 0")
	first.Stop()
	harness.FailsToStart(t, first, "bootstrapped without other peers")
}
