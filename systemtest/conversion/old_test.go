//go:build system || long

package conversion

import (
	"os/exec"
	"testing"

	"namesrv/systemtest/harness"
)

// startOld starts a single server of format 1.
func startOld(t *testing.T) *harness.Node {
	t.Helper()
	n := harness.PrepareNode(t, "n1")
	n.SetBinary(harness.ReleaseBinary(t, harness.Format1))
	harness.Start(t, n)
	return n
}

// runOld runs a command of format 1.
func runOld(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), harness.ReleaseBinary(t, harness.Format1), args...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
}

// snapshotOld makes a server of format 1 replace its log by a snapshot. A running one would wait minutes for that.
func snapshotOld(t *testing.T, n *harness.Node) {
	t.Helper()
	n.Kill()
	runOld(t, "recover", "--data-dir", n.DataDir(), "--yes")
	harness.Start(t, n)
}

// upgrade kills a server, and starts the present binary with its directory.
func upgrade(t *testing.T, n *harness.Node) {
	t.Helper()
	n.Kill()
	n.SetBinary(harness.Binary(t))
	harness.Start(t, n)
}
