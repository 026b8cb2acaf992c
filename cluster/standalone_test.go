package cluster

import "testing"

// A peer that expects others refuses a directory that was formed alone, but only if an earlier run formed it.
func TestNewSingleServerUsesTheDirectoryThatItCreated(t *testing.T) {
	simulate(t, func(t *testEnv) {
		other := listen(t)
		defer other.Close()
		cfg, n := testConfig(t, "n1", listen(t))
		cfg.Single, cfg.Expect, cfg.Join = true, 2, []string{cfg.Advertise, other.Addr().String()}
		waitFormed(t, open(t, cfg, n))
		propose(t, n, "command")
	})
}
