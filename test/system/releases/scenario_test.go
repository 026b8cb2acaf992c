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
	n := harness.StartNode(t, "n1")
	s := newScenario(t.Context(), n)
	t.Cleanup(s.close)
	s.awaitOwnLevel()
	s.begin()
	if s.play("current"); s.err != nil {
		t.Fatal(s.err)
	}
	n.Kill()
	kinds := kindsAfter(t, n, 0)
	for _, kind := range []string{"progress", "restart", "early_slave"} { // no recording has them yet
		if !kinds[kind] {
			t.Errorf("the log has no entry of the kind %s", kind)
		}
	}
}
