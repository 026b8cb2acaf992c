package hostile

import (
	"bytes"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"namesrv/internal/rocketmq"
	"namesrv/systemtest/harness"
)

// TestClientsThatFillSocketBuffers promises that answers in the kernel have a limit, too. They take no memory in the
// server's process, but count towards the limit of its container.
func TestClientsThatFillSocketBuffers(t *testing.T) {
	const conns, limit = 3000, 800 * mib / 6 // without a limit, the kernel would hold more than 300 MiB
	t.Setenv("GOMEMLIMIT", composeGoLimit)
	n := harness.StartNode(t, "n1")
	harness.Put(t, n.Client, "key", strings.Repeat("v", 3000))
	requests := bytes.Repeat(rocketmq.GetKV(harness.Namespace, "key").Encode(), 50)
	for range conns {
		sendOnly(harness.DialTCP(t, n.Client), requests)
	}
	harness.Eventually(t, 10*time.Second, "the buffers fit into the limit", func() error {
		if queued := queuedInKernel(t, n.Client); queued > limit {
			return fmt.Errorf("the kernel holds %d MiB", queued/mib)
		}
		if !strings.Contains(harness.Log(t, n), "their buffers in the kernel") {
			return errors.New("the log does not mention closed connections")
		}
		return nil
	})
	harness.Put(t, n.Client, "after", "the attack")
}

// queuedInKernel returns the unsent and unread bytes of all connections of a listening address, including closed ones.
func queuedInKernel(t *testing.T, addr string) (total int) {
	t.Helper()
	table, err := os.ReadFile("/proc/net/tcp")
	if err != nil {
		t.Fatal(err)
	}
	port := fmt.Sprintf(":%04X", netip.MustParseAddrPort(addr).Port())
	for line := range strings.Lines(string(table)) {
		var unsent, unread int
		if f := strings.Fields(line); strings.HasSuffix(f[1], port) {
			_, _ = fmt.Sscanf(f[4], "%x:%x", &unsent, &unread)
		}
		total += unsent + unread
	}
	return total
}
