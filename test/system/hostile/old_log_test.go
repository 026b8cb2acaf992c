//go:build system || long

package hostile

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"namesrv/fsm"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// stoppedNode returns a server that has stored the key "before" and does not run. A test can then change its Raft log
// in ways that only earlier builds allowed.
func stoppedNode(t *testing.T) *harness.Node {
	t.Helper()
	n := harness.StartNode(t, "n1")
	harness.Put(t, n.Client, "before", "kept")
	n.Kill()
	return n
}

// TestRecoverSkipsPoisonedEnvelope promises that "namesrv recover --skip" shows and removes a log entry of an unknown
// kind, and keeps the entries before and after it.
func TestRecoverSkipsPoisonedEnvelope(t *testing.T) {
	harness.Parallel(t)
	n := stoppedNode(t)
	index := fmt.Sprint(harness.AppendEntry(t, n, poisonedEnvelope))
	harness.AppendEntry(t, n, logEntry(t, fsm.PutKV(harness.Namespace, "after", "kept").Encode(fsm.Level)))
	harness.FailsToStart(t, n, "log entry "+index, "kind 99")
	code, stdout, stderr := harness.Run(t, "recover", "--data-dir", n.DataDir(), "--skip", index, "--yes")
	if code != 0 {
		t.Fatalf("exit code %d: %s", code, stderr)
	}
	harness.CheckWords(t, stdout, "log entry "+index, "4 bytes", "kind 99")
	harness.Start(t, n)
	harness.Put(t, n.Client, "recovered", "kept")
	harness.CheckKept(t, n, "before", "after", "recovered")
}

// TestLoggedTimeoutOverflows promises that a broker stays registered if the heartbeat timeout in its log entry overflows
// a time.Duration. After the restart, another broker registers and disconnects. Its removal shows that the leader has
// checked all deadlines.
func TestLoggedTimeoutOverflows(t *testing.T) {
	harness.Parallel(t)
	n := stoppedNode(t)
	for i, millis := range []int64{9223372036854, 9223372036855, 10_000_000_000_000} {
		r := fsm.Registration{Cluster: "old", Broker: fmt.Sprint("broker-", i), Addr: fmt.Sprintf("239.7.7.%d:10911", i), TimeoutMillis: millis}
		harness.AppendEntry(t, n, logEntry(t, fsm.RegisterBroker(&r).Encode(fsm.Level)))
	}
	harness.Start(t, n)
	conn := harness.Dial(t, n.Client)
	harness.MustCall(t, conn, harness.Registrations("gone", 1, 3*time.Second)[0].Frame())
	conn.Close()
	harness.Eventually(t, 2*time.Minute, "the leader removes a broker", func() error {
		return harness.Contains([]byte(harness.Log(t, n)), "broker removed")
	})
	brokers := harness.Query(t, n.Client, rocketmq.ClusterInfo()).Body
	harness.CheckWords(t, string(brokers), "broker-0", "broker-1", "broker-2")
}

// TestRaftDBIsCompacted promises that a server shrinks a large and mostly empty raft.db when it starts, and loses no
// data.
func TestRaftDBIsCompacted(t *testing.T) {
	harness.Parallel(t)
	n := stoppedNode(t)
	const size = 300 * mib
	if err := os.Truncate(filepath.Join(n.DataDir(), "raft.db"), size); err != nil { // adds unused pages without writing them to the disk
		t.Fatal(err)
	}
	harness.Start(t, n)
	harness.Put(t, n.Client, "after", "kept")
	n.Kill()
	if used := diskUsage(t, n.DataDir()); used > size/4 {
		t.Errorf("the data directory still has %d MiB", used/mib)
	}
	harness.Start(t, n)
	harness.CheckKept(t, n, "before", "after")
}
