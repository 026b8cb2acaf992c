//go:build long

package operations

import (
	"os/exec"
	"runtime"
	"strconv"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestDoctorOnBusyMachine promises that a healthy cluster has no findings while other programs want four times the
// processor time that the machine has.
func TestDoctorOnBusyMachine(t *testing.T) {
	c := harness.StartCluster(t)
	busy := harness.Context(t, 30*time.Second)
	for range 4 * runtime.NumCPU() {
		spin := exec.CommandContext(busy, "sh", "-c", "while kill -0 $PPID; do :; done") // also ends if the test is killed
		if err := spin.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = spin.Wait() }) // the error says that it was killed
	}
	checks := 0
	for ; busy.Err() == nil; checks++ {
		n := c.Nodes[checks%len(c.Nodes)]
		harness.Put(t, n.Client, "busy", strconv.Itoa(checks))
		if found := findings(t, n); len(found) > 0 {
			t.Fatalf("doctor at %s: %q", n.ID, titles(found))
		}
	}
	t.Logf("%d checks", checks)
}
