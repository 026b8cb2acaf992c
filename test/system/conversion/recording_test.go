//go:build system || long

package conversion

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

var (
	topics     = []string{"t0", "t1", "t2", "t3", "t4", "t5", "static"}
	namespaces = []string{"ns0", "ns1", "ORDER_TOPIC_CONFIG"}
	settings   = []string{"deleteTopicWithBrokerRegistration", "supportActingMaster", "notifyMinBrokerIdChanged", "returnOrderTopicConfigToBroker"}
)

// recording is the folder into which an archive of testdata was unpacked.
type recording string

// unpack extracts an archive into a folder. Peers that were prepared in that folder get its data directories.
func unpack(t *testing.T, name, dir string) recording {
	t.Helper()
	if out, err := exec.Command("tar", "-xzf", "testdata/"+name+".tgz", "-C", dir).CombinedOutput(); err != nil {
		t.Fatalf("tar: %v: %s", err, out)
	}
	return recording(dir)
}

// prepareSingle returns a stopped server with a recorded data directory, and the responses that it must give.
func prepareSingle(t *testing.T, name string) (n *harness.Node, want map[string]string) {
	t.Helper()
	n = harness.PrepareNode(t, "n1")
	return n, unpack(t, name, filepath.Dir(n.Dir)).responses(t)
}

func (r recording) path(file string) string { return filepath.Join(string(r), file) }

func (r recording) read(t *testing.T, file string) []byte {
	t.Helper()
	data, err := os.ReadFile(r.path(file))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func (r recording) decode(t *testing.T, file string, into any) {
	t.Helper()
	if err := json.Unmarshal(r.read(t, file), into); err != nil {
		t.Fatal(err)
	}
}

// responses returns what [shown] returned for the recorded release.
func (r recording) responses(t *testing.T) (want map[string]string) {
	t.Helper()
	r.decode(t, "responses.json", &want)
	return want
}

// shown returns what a server answers about brokers, routes, KV entries and shared settings.
func shown(t *testing.T, n *harness.Node) map[string]string {
	t.Helper()
	requests := harness.ReadRequests(append([]string{"one-of-many-7"}, topics...))
	for _, name := range namespaces {
		requests = append(requests, rocketmq.KVList(name))
	}
	responses := make(map[string]string)
	for _, f := range requests {
		response := harness.Query(t, n.Client, f)
		responses[fmt.Sprint(f.Code, f.Fields, f.Version)] = fmt.Sprintf("%d %s", response.Code, response.Body)
	}
	for line := range strings.Lines(harness.Settings(t, n)) {
		if name, value, _ := strings.Cut(line, "="); slices.Contains(settings, name) {
			responses[name] = value
		}
	}
	return responses
}

func checkShown(t *testing.T, want map[string]string, nodes ...*harness.Node) {
	t.Helper()
	for _, n := range nodes {
		if diff := cmp.Diff(want, shown(t, n)); diff != "" {
			t.Errorf("%s answers differently (-format 1 +now):\n%.4000s", n.ID, diff)
		}
	}
}
