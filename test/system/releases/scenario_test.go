//go:build system || long

package main

import (
	"testing"

	"namesrv/test/system/harness"
)

// TestScenarioAtCurrentLevel plays the scenario as the next recording will. Rolling upgrades play it only at the
// previous release's feature level.
func TestScenarioAtCurrentLevel(t *testing.T) {
	harness.NeedLinux(t, "requests from several addresses in 127.0.0.0/8")
	harness.Parallel(t)
	s := newScenario(t.Context(), harness.StartNode(t, "n1"))
	t.Cleanup(s.close)
	s.awaitOwnLevel()
	s.begin()
	if s.play("current"); s.err != nil {
		t.Fatal(s.err)
	}
}
