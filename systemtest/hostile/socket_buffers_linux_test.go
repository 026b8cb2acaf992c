package hostile

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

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
	for _, queues := range socketsOf(t, addr) {
		var unsent, unread int
		_, _ = fmt.Sscanf(queues, "%x:%x", &unsent, &unread)
		total += unsent + unread
	}
	return total
}

// socketsOf returns the column with the queues for all sockets of a listening address, from the kernel's table.
func socketsOf(t *testing.T, addr string) (queues []string) {
	t.Helper()
	table, err := os.ReadFile("/proc/net/tcp")
	if err != nil {
		t.Fatal(err)
	}
	port := fmt.Sprintf(":%04X", netip.MustParseAddrPort(addr).Port())
	for line := range strings.Lines(string(table)) {
		if f := strings.Fields(line); strings.HasSuffix(f[1], port) {
			queues = append(queues, f[4])
		}
	}
	return queues
}

// TestClosedConnectionsThatAreNeverAcknowledged promises that the kernel keeps only a limited number of closed connections
// for each port. They count towards the memory limit of a container, too.
func TestClosedConnectionsThatAreNeverAcknowledged(t *testing.T) {
	const conns, limit = 2500, 1000
	n := harness.StartNode(t, "n1")
	for _, addr := range []string{n.Client, n.Peer, n.Admin} {
		for range conns {
			c := harness.DialTCP(t, addr)
			ignoreIncomingPackets(t, c)
			sendOnly(c, []byte("\xff\xff\xff\xff not a request\r\n\r\n"))
		}
		harness.Eventually(t, 20*time.Second, "the kernel has forgotten most connections to "+addr, func() error {
			if kept := len(socketsOf(t, addr)); kept > limit+10 { // the port itself is a socket, too
				return fmt.Errorf("it keeps %d", kept)
			}
			return nil
		})
	}
}

// ignoreIncomingPackets makes a connection behave like one behind a firewall that drops all answers.
func ignoreIncomingPackets(t *testing.T, c net.Conn) {
	t.Helper()
	raw, err := c.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	dropAll := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET}}
	_ = raw.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &dropAll)
	})
	if err != nil {
		t.Fatal(err)
	}
}
