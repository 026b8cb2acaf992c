//go:build long

package scaling

import (
	"testing"

	"namesrv/test/system/harness"
)

// TestRetireNeedsAQuietMinute promises that a write, the end of the drain or a failed request between the two checks
// keeps "broker retire" from calling a broker safe to stop, and that only named messages are abandoned.
func TestRetireNeedsAQuietMinute(t *testing.T) {
	harness.ParallelJVMs(t)
	n, old, other := startPair(t)
	old.createTopic("orders", nil)
	other.createTopic("orders", nil)
	old.call(message("orders", nil))
	start(t, n, retire+" --wait").exits(1, "no group reads", "--abandon")

	const abandoning, quiet = retire + " --abandon orders", "nothing is left"
	running := start(t, n, abandoning).awaitStep(quiet)
	old.call(message("orders", nil))
	running.exits(1, "still being written to")

	running = start(t, n, abandoning).awaitStep(quiet)
	harness.MustCommand(t, n, "broker", "undrain", "broker-a")
	running.exits(1, "drain")

	start(t, n, abandoning).exits(0, "safe to stop broker-a", "abandoned messages in orders", "Not checked", "broker forget")

	running = start(t, n, abandoning).awaitStep(quiet)
	other.Kill()
	running.exits(1, "broker-b")
}
