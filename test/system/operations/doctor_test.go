//go:build system || long

package operations

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// finding is a problem that "namesrv doctor -o json" prints. It contains only the fields that the tests compare.
type finding struct {
	Rule  string
	Title string
	Since time.Time
	About []struct{ Name string }
	Fix   string
}

func findings(t *testing.T, at *harness.Node, flags ...string) (found []finding) {
	t.Helper()
	code, stdout, stderr := harness.Command(t, at, append([]string{"doctor", "-o", "json"}, flags...)...)
	if err := json.Unmarshal([]byte(stdout), &found); err != nil {
		t.Fatalf("doctor at %s: exit code %d, %v: %s", at.ID, code, err, stderr)
	}
	if problems := len(found) > 0; problems != (code == 1) {
		t.Errorf("doctor at %s: exit code %d with %d problems", at.ID, code, len(found))
	}
	return found
}

// describeFindings returns a short text for each problem that "namesrv doctor" has found: the rule that found it, and
// the name of the server, broker or topic that has the problem.
func describeFindings(found []finding) (list []string) {
	for _, f := range found {
		list = append(list, f.Rule+" "+f.About[0].Name)
	}
	return list
}

func titles(found []finding) (list []string) {
	for _, f := range found {
		list = append(list, f.Title)
	}
	return list
}

var (
	shownProblem = regexp.MustCompile(`(?s)<article class="finding .*?<h3>(.*?)</h3>`)
	htmlTag      = regexp.MustCompile(`<[^>]*>`)
)

// titlesOnPage returns the titles of all problems on the first web page of a peer.
func titlesOnPage(t *testing.T, at *harness.Node) (list []string) {
	t.Helper()
	response, err := http.Get("http://" + at.Admin + "/")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	for _, problem := range shownProblem.FindAllSubmatch(page, -1) {
		list = append(list, html.UnescapeString(htmlTag.ReplaceAllString(string(problem[1]), "")))
	}
	return list
}

// TestDoctor promises that "namesrv doctor" and the web page show all problems that the test causes and nothing else,
// and that all peers show the same start time for each problem.
//
// The test does not cause two problems that "namesrv doctor" can also find. One is a follower that stays behind the
// leader, because this is hard to cause. The other is a broker that uses servers of different clusters, see
// TestSeparateServers in package clients.
func TestDoctor(t *testing.T) {
	t.Parallel() // do not queue behind other tests, because one problem must last 75 s before it is shown
	c := clusterWithProblems(t)
	brokersWithProblems(t, c)
	harness.NeedFault(t, harness.StepClock(c.Nodes[1].Process().Pid(), time.Minute))
	fillDisk(t, c.Nodes[1].DataDir(), 25<<20)
	harness.MustCommand(t, c.Nodes[2], "config", "set", "needWaitForService=true")
	harness.MustCommand(t, c.Nodes[0], "config", "set", "orderMessageEnable=true", "--yes")
	harness.MustCommand(t, c.Nodes[0], "kv", "put", "ORDER_TOPIC_CONFIG", "ordered", "gone:4")
	harness.MustCommand(t, c.Nodes[0], "broker", "wipe-write", "--yes", "frozen")
	c.Nodes[3].Kill()

	want := []string{
		"member-down n4", "broker-died dead", "broker-read-only frozen", "no-master headless", "lost-topics emptied", "unreachable-address container",
		"same-address old", "refused-clients n1", "order-config ordered", "disk-full n2", "some-peers-only n2",
		"certificate-expires n1", "clocks-differ n2", "settings-differ n3",
		"settings-differ n1", "settings-differ n1", // only n1 has a certificate, and has turned off the TLS test mode
		"versions-differ n3", "one-broker-only alone",
	}
	var first []finding
	harness.Eventually(t, 3*time.Minute, "all problems", func() error {
		if conn, err := tls.Dial("tcp", c.Nodes[0].Client, nil); err == nil {
			conn.Close()
			t.Fatal("the client trusts an unknown CA")
		}
		first = findings(t, c.Nodes[0])
		if diff := cmp.Diff(want, describeFindings(first)); diff != "" {
			return errors.New("problems (-want +got):\n" + diff)
		}
		return nil
	})
	harness.Eventually(t, time.Minute, "the same at another peer", func() error {
		if diff := cmp.Diff(first, findings(t, c.Nodes[2])); diff != "" {
			return errors.New("problems (-first +other peer):\n" + diff)
		}
		return nil
	})
	harness.Eventually(t, 30*time.Second, "the same on the web page", func() error {
		if diff := cmp.Diff(titles(first), titlesOnPage(t, c.Nodes[2])); diff != "" {
			return errors.New("titles (-doctor +web page):\n" + diff)
		}
		return nil
	})
	harness.MustCommand(t, c.Nodes[1], "broker", "forget", "dead")
	if left := describeFindings(findings(t, c.Nodes[0])); slices.Contains(left, "broker-died dead") {
		t.Errorf("after the dead broker was forgotten: %v", left)
	}
	checkPeersOfBroker(t, c.Nodes[2], "partial", "n1")
	checkPeersOfBroker(t, c.Nodes[2], "full", "n1", "n2", "n3")
}

// clusterWithProblems starts four peers. The first peer has a certificate that expires soon, the second has a small
// disk, and the third has another version of the program.
func clusterWithProblems(t *testing.T) *harness.Cluster {
	t.Helper()
	c, err := harness.NewCluster(harness.Binary(t), t.TempDir(), 4)
	if err != nil {
		t.Fatal(err)
	}
	harness.CleanUp(t, c.Nodes...)
	file := filepath.Join(t.TempDir(), "n1")
	newTestCA(t).issue(file, 10*24*time.Hour)
	c.Nodes[0].AddFlags("-c", harness.WriteFile(t, "n1.properties",
		"tls.test.mode.enable=false\ntls.server.certPath="+file+"\ntls.server.keyPath="+file+"\n"))
	harness.MountDisk(t, c.Nodes[1], 300)
	c.Nodes[2].AddFlags("-c", harness.WriteFile(t, "n3.properties", ""))
	c.Nodes[2].SetBinary(buildVersion(t, "99.0.0"))
	harness.StartAll(t, c)
	return c
}

// brokersWithProblems registers brokers with the problems that "namesrv doctor" must find. For example, the topic
// "alone" exists only on one of the two brokers in the RocketMQ cluster c7.
func brokersWithProblems(t *testing.T, c *harness.Cluster) {
	t.Helper()
	emptied := rocketmq.Registration{Cluster: "c1", Broker: "emptied", Addr: "239.9.0.1:10911", Topics: []string{"a", "b", "c", "d"}, Counter: 9}
	harness.Query(t, c.Nodes[0].Client, emptied.Frame())
	harness.Query(t, c.Nodes[0].Client, emptied.Unregister())
	emptied.Topics, emptied.Counter = []string{"emptied", "a"}, 1
	dead := rocketmq.Registration{Cluster: "c8", Broker: "dead", Addr: "239.9.0.9:10911", Topics: []string{"of-dead", "t1"}, Counter: 1}
	harness.Query(t, c.Nodes[0].Client, dead.Frame()) // Ask disconnects the broker, so that the peers remove it

	topics := []string{"t1", "t2"}
	all := c.Clients(c.Nodes[3])
	harness.StartFleet(t, c, []rocketmq.Registration{
		emptied,
		{Cluster: "c2", Broker: "headless", Addr: "239.9.0.2:10911", ID: 1, Topics: topics, Counter: 1},
		{Cluster: "c4", Broker: "old", Addr: "239.9.0.4:10911", Topics: topics, Counter: 1},
		{Cluster: "c9", Broker: "frozen", Addr: "239.9.0.10:10911", Topics: []string{"of-frozen", "t1"}, Counter: 1},
		{Cluster: "c7", Broker: "full", Addr: "239.9.0.7:10911", Topics: append(topics, "alone"), Counter: 1},
		{Cluster: "c7", Broker: "half", Addr: "239.9.0.8:10911", Topics: topics, Counter: 1},
	}, time.Second, all...)
	// Peers probe this address while a member is down, so it must lead to a port of the test.
	port := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(port.Close)
	wildcard := strings.Replace(port.Listener.Addr().String(), "127.0.0.1", "0.0.0.0", 1)
	container := rocketmq.Registration{Cluster: "c3", Broker: "container", Addr: wildcard, Topics: topics, Counter: 1,
		TimeoutMS: time.Hour.Milliseconds()}
	harness.StartFleet(t, c, []rocketmq.Registration{container}, time.Hour, all...)
	harness.StartFleet(t, c, []rocketmq.Registration{{Cluster: "c5", Broker: "renamed", Addr: "239.9.0.4:10911", Topics: topics, Counter: 1}}, time.Second, all...)
	harness.StartFleet(t, c, []rocketmq.Registration{{Cluster: "c6", Broker: "partial", Addr: "239.9.0.6:10911", Topics: topics, Counter: 1}}, time.Second, all[0])
}

// fillDisk writes a file that leaves only the given number of free bytes in the file system of dir.
func fillDisk(t *testing.T, dir string, free uint64) {
	t.Helper()
	var disk syscall.Statfs_t
	if err := syscall.Statfs(dir, &disk); err != nil {
		t.Fatal(err)
	}
	size := disk.Bavail*uint64(disk.Bsize) - free
	if err := os.WriteFile(filepath.Join(dir, "filler"), make([]byte, size), 0o600); err != nil {
		t.Fatal(err)
	}
}

// checkPeersOfBroker checks to which peers a broker is connected, according to the output of "namesrv broker list".
func checkPeersOfBroker(t *testing.T, at *harness.Node, broker string, want ...string) {
	t.Helper()
	var list []struct {
		Name  string
		Peers []string
	}
	if err := json.Unmarshal([]byte(harness.MustCommand(t, at, "broker", "list", "-o", "json")), &list); err != nil {
		t.Fatal(err)
	}
	for _, b := range list {
		if b.Name == broker && !slices.Equal(b.Peers, want) {
			t.Errorf("%s is connected to %v, want %v", broker, b.Peers, want)
		}
	}
}

func TestDoctorFindsTwoBrokersWithOneID(t *testing.T) {
	harness.Parallel(t)
	n := harness.StartNode(t, "n1")
	conns := map[string]*rocketmq.Conn{"239.0.0.1:10911": harness.Dial(t, n.Client), "239.0.0.2:10911": harness.Dial(t, n.Client)}
	for i, addr := range []string{"239.0.0.1:10911", "239.0.0.2:10911", "239.0.0.1:10911"} {
		harness.MustCall(t, conns[addr], rocketmq.Registration{Cluster: "c", Broker: "b", Addr: addr, Topics: []string{"T", "U"}}.Frame())
		if got := describeFindings(findings(t, n)); slices.Contains(got, "same-id b") != (i == 2) {
			t.Errorf("after registration %d: %q", i+1, got)
		}
	}
}
