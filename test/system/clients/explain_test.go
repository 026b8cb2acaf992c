//go:build system || long

package clients

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// explained is a broker or a topic, with the words that "namesrv broker explain" or "namesrv topic explain" must print
// about it.
type explained struct {
	kind, name string
	words      []string
}

// TestExplainNamesEveryCause promises that the commands "namesrv broker explain" and "namesrv topic explain" say why a
// broker or topic does not work. Every peer can answer these commands, even if another peer handled the request that
// caused the problem. The responses stay the same after the leader has changed, and after a peer has replaced its old log
// entries by a snapshot. The test starts only one real broker and simulates the others, because each real one takes
// long to start on a busy machine.
func TestExplainNamesEveryCause(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default)
	harness.ParallelJVMs(t)
	c := harness.StartCluster(t)
	queried, other := c.Nodes[0], c.Nodes[2]
	harness.MustCommand(t, queried, "config", "set", "deleteTopicWithBrokerRegistration=true")
	readOnly := rocketmq.Registration{Cluster: "simulated", Broker: "read-only", Addr: "239.9.0.1:10911", Topics: []string{"a", "b"}, Counter: 1}
	harness.StartFleet(t, c, []rocketmq.Registration{readOnly}, time.Second, c.Clients()...)
	killed := rocketmq.Registration{Cluster: "simulated", Broker: "killed", Addr: "239.9.0.2:10911", Topics: []string{"c", "d"}, Counter: 1}
	harness.StartFleet(t, c, []rocketmq.Registration{killed}, time.Second, c.Clients()...).Stop()
	silent := rocketmq.Registration{Cluster: "simulated", Broker: "silent", Addr: "239.9.0.3:10911", Topics: []string{"of-silent", "e"}, Counter: 1, TimeoutMS: 3000}
	harness.MustCall(t, harness.Dial(t, queried.Client), silent.Frame())
	loseTopic(t, queried, rocketmq.Registration{Cluster: "simulated", Broker: "smaller", Addr: "239.9.0.4:10911", Topics: []string{"lost", "f", "g"}, Counter: 1})

	stopped := harness.StartBroker(t, rocketmq.BrokerConfig{Name: "stopped", NameServers: c.Clients(), Topics: []string{"deleted", "kept-stopped"},
		Properties: []string{"timerWheelEnable=true"}}) // without this setting, a broker fails to delete a topic
	harness.MQAdmins(t, rocketmq.Default,
		[]string{"deleteTopic", "-c", "DefaultCluster", "-t", "deleted", "-n", queried.Client},
		[]string{"wipeWritePerm", "-b", "read-only", "-n", queried.Client})
	if err := stopped.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}

	byTool := "(from 127.0.0.1:"
	causes := []explained{
		{"broker", "read-only", []string{"Broker read-only is read only", "permission 6 (read and write) → 4 (read only)",
			"Cause: a program removed the write permission", byTool, "JAVA " + string(rocketmq.Default) + ", at peer " + queried.ID}},
		{"topic", "deleted", []string{"deleted has no route since ", byTool, "JAVA " + string(rocketmq.Default)}},
		{"topic", "lost", []string{"lost has no route since ", "the master no longer has them"}},
		{"broker", "killed", []string{"Broker killed at " + killed.Addr + " is gone", "Cause: last connection closed"}},
		{"broker", "stopped", []string{"stopped is gone since ", stopped.Addr, "Reason: unregistered", byTool}},
		{"broker", "silent", []string{"Broker silent at " + silent.Addr + " is gone", "Cause: silent for 3 s"}},
		{"topic", "of-silent", []string{"of-silent has no route", silent.Addr, "Cause: silent for 3 s"}},
	}
	checkExplained(t, other, causes...)
	restartFromSnapshot(t, c, other)
	checkExplained(t, other, causes...)
}

// loseTopic registers a simulated broker with all its topics, and then twice without the first one. With
// deleteTopicWithBrokerRegistration=true, the name server removes this topic after the second of these incomplete
// registrations. It keeps the topic after the first, because a broker may send its topics in several registrations.
func loseTopic(t *testing.T, at *harness.Node, b rocketmq.Registration) {
	t.Helper()
	b.Topics = append(b.Topics, rocketmq.BuiltInTopic)
	conn := harness.Dial(t, at.Client)
	harness.MustCall(t, conn, b.Frame())
	b.Topics, b.Counter = b.Topics[1:], b.Counter+1
	harness.MustCall(t, conn, b.Frame())
	harness.MustCall(t, conn, b.Frame())
}

// restartFromSnapshot restarts the leader. It then writes data until the peer n has taken a snapshot, and restarts n.
func restartFromSnapshot(t *testing.T, c *harness.Cluster, n *harness.Node) {
	t.Helper()
	leader, _ := harness.Leader(t, c)
	if !leader.Stop() {
		t.Errorf("%s did not stop", leader.ID)
	}
	harness.Start(t, leader)
	harness.AwaitReady(t, c.Nodes...)
	conn := harness.Dial(t, n.Client)
	for range 12 { // a peer takes a snapshot after 32 MiB of log entries
		harness.MustCall(t, conn, rocketmq.PutKV("large", "value", strings.Repeat("x", 3<<20)))
	}
	harness.Eventually(t, time.Minute, "a snapshot", func() error {
		found, err := filepath.Glob(filepath.Join(n.DataDir(), "snapshots", "*", "state.bin"))
		if err == nil && len(found) == 0 {
			err = os.ErrNotExist
		}
		return err
	})
	n.Kill()
	harness.Start(t, n)
	harness.AwaitReady(t, c.Nodes...)
}

// checkExplained waits until the command "explain", sent to the given peer, prints all expected words about each broker
// and topic.
func checkExplained(t *testing.T, at *harness.Node, objects ...explained) {
	t.Helper()
	for _, e := range objects {
		harness.Eventually(t, time.Minute, e.kind+" "+e.name+" is explained", func() error {
			_, out, _ := harness.Command(t, at, e.kind, "explain", e.name)
			for _, word := range e.words {
				if !strings.Contains(out, word) {
					return fmt.Errorf("no %q in:\n%s", word, out)
				}
			}
			return nil
		})
	}
}
