//go:build system || long

package operations

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// backupSummary is the JSON output of "snapshot save" and "snapshot inspect".
type backupSummary struct {
	Cluster      string `json:"cluster"`
	Index        uint64 `json:"index"`
	Size         int    `json:"size"`
	Topics       int    `json:"topics"`
	QueueEntries int    `json:"queue_entries"`
	Brokers      int    `json:"brokers"`
	Addresses    int    `json:"addresses"`
	Namespaces   int    `json:"namespaces"`
	Digest       string `json:"digest"`
}

// parseJSON decodes a JSON text and fails the test if it is invalid.
func parseJSON[T any](t *testing.T, text string) (value T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	return value
}

// save saves a backup of the data at one peer to a file.
func save(t *testing.T, at *harness.Node, file string) backupSummary {
	t.Helper()
	return parseJSON[backupSummary](t, harness.MustCommand(t, at, "snapshot", "save", file, "-o", "json"))
}

// inspect returns the summary that the command "snapshot inspect" prints for a backup file. The command needs no
// running server.
func inspect(t *testing.T, file string) backupSummary {
	t.Helper()
	code, stdout, stderr := harness.Run(t, "snapshot", "inspect", file, "-o", "json")
	if code != 0 {
		t.Fatalf("inspect: exit code %d: %s", code, stderr)
	}
	return parseJSON[backupSummary](t, stdout)
}

// digest returns a checksum of all data at one peer.
func digest(t *testing.T, n *harness.Node) string {
	t.Helper()
	return save(t, n, filepath.Join(t.TempDir(), "x.save")).Digest
}

// equalTables checks that all peers have the same data, and returns its checksum. The data must not change while
// equalTables runs.
func equalTables(t *testing.T, nodes ...*harness.Node) string {
	t.Helper()
	first := digest(t, nodes[0])
	for _, n := range nodes[1:] {
		if other := digest(t, n); other != first {
			t.Errorf("the tables of %s (%s) have digest %s, those of %s (%s) %s", nodes[0].ID, nodes[0].Client, first, n.ID, n.Client, other)
		}
	}
	return first
}

// fillWith registers brokers that all have the same topics, and stores one key-value entry. The brokers stay
// registered until the test ends. fillWith returns the topic names.
func fillWith(t *testing.T, c *harness.Cluster, brokers, topics int) []string {
	t.Helper()
	names := make([]string, topics)
	for i := range names {
		names[i] = fmt.Sprintf("saved-topic-%05d", i)
	}
	for i := range brokers {
		b := rocketmq.Registration{Cluster: "saved", Broker: fmt.Sprintf("saved-b%03d", i), Addr: fmt.Sprintf("239.7.%d.%d:10911", i/250, i%250+1),
			Topics: names, Counter: 1, TimeoutMS: 3600000}
		conn := harness.Dial(t, c.Nodes[i%len(c.Nodes)].Client)
		// Repeat a failed registration. On a busy machine, the cluster can lose its leader for a moment.
		harness.Eventually(t, time.Minute, b.Broker, func() error {
			return rocketmq.ErrorOf(conn.Call(harness.Context(t, time.Minute), b.Frame()))
		})
	}
	harness.Put(t, c.Nodes[0].Client, "saved", "kept")
	return names
}
