package faults

import (
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/rocketmq"
	"namesrv/systemtest/harness"
)

// processStart is how long a restarted peer may need on a busy machine before it takes part in elections.
const processStart = 2 * time.Second

// TestWithoutQuorum promises what a peer still does after the other two were killed. It returns the routes of existing
// topics, and accepts registrations. It refuses all other writes immediately. If it does not find a
// topic or a key, it answers with an error, and does not claim that the topic or key does not exist. Soon after a
// second peer has started, writes succeed again.
func TestWithoutQuorum(t *testing.T) {
	c := harness.StartCluster(t)
	brokers := harness.Registrations("alone", 12, brokerTimeout)
	harness.StartFleet(t, c, brokers, 2*time.Second, c.Clients()...)
	harness.Put(t, c.Nodes[0].Client, "before", "1")
	leader, followers := harness.Leader(t, c)
	last := followers[0]
	leader.Kill()
	followers[1].Kill()

	conn := harness.Dial(t, last.Client)
	harness.Eventually(t, 10*time.Second, "a route without a leader", func() error {
		return rocketmq.ErrorOf(conn.Call(harness.Context(t, 5*time.Second), rocketmq.RouteOf(brokers[0].Topics[0])))
	})
	harness.Sleep(t, 2*time.Second)
	checkBrokers := harness.WatchBrokers(t, brokers, last.Client)
	t.Run("known routes", func(t *testing.T) { knownRoutes(t, conn, brokers) })
	answersWithoutQuorum(t, conn, brokers)
	// With NAMESRV_LONG=1, this pause is longer than the registration timeout of the brokers. The remaining peer must
	// still list all of them.
	harness.Sleep(t, harness.ShortOrLong(3*time.Second, time.Minute))

	harness.Launch(t, leader)
	launched := time.Now()
	harness.Eventually(t, 20*time.Second, "a write with two peers", func() error {
		return rocketmq.ErrorOf(conn.Call(harness.Context(t, 5*time.Second), rocketmq.PutKV(harness.Namespace, "after", "1")))
	})
	t.Logf("a write was acknowledged %v after the second peer was started", harness.Since(launched))
	if took := time.Since(launched); took > 3*time.Second+processStart {
		t.Errorf("no write was acknowledged for %v after the second peer was started", took)
	}
	harness.Start(t, followers[1])
	harness.AwaitReady(t, c.Nodes...)
	harness.Sleep(t, harness.ShortOrLong(3*time.Second, time.Minute))
	checkBrokers()
	checkRefusedWrites(t, c, brokers[5])
}

// answersWithoutQuorum sends every kind of request to a peer without a leader and checks the answers.
func answersWithoutQuorum(t *testing.T, conn *rocketmq.Conn, brokers []rocketmq.Registration) {
	permissions := brokers[5]
	changed := brokers[3]
	changed.Counter, changed.Queues = 99, 3
	newcomer := harness.Registrations("newcomer", 1, brokerTimeout)[0]
	tests := []struct {
		name    string
		request *rocketmq.Frame
		code    int
	}{
		{"unknown topic", rocketmq.RouteOf("no-such-topic"), rocketmq.SystemError},
		{"unknown key", rocketmq.GetKV(harness.Namespace, "no-such-key"), rocketmq.SystemError},
		{"known key", rocketmq.GetKV(harness.Namespace, "before"), rocketmq.SystemError},
		{"unchanged registration", brokers[3].Frame(), rocketmq.Success},
		{"changed registration", changed.Frame(), rocketmq.Success},
		{"new registration", newcomer.Frame(), rocketmq.Success},
		{"unregistration", newcomer.Unregister(), rocketmq.Success},
		{"put", rocketmq.PutKV(harness.Namespace, "refused", "1"), rocketmq.SystemError},
		{"delete", rocketmq.DeleteKV(harness.Namespace, "before"), rocketmq.SystemError},
		{"remove a write permission", request(rocketmq.CodeWipeWrite, "brokerName", permissions.Broker), rocketmq.SystemError},
		{"add a write permission", request(rocketmq.CodeAddWrite, "brokerName", permissions.Broker), rocketmq.SystemError},
		{"delete a topic", request(rocketmq.CodeDeleteTopic, "topic", permissions.Topics[1]), rocketmq.SystemError},
		{"register a topic", registerTopic("accepted", permissions.Broker), rocketmq.Success},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			began := time.Now()
			answer, err := conn.Call(harness.Context(t, 5*time.Second), tt.request)
			took := time.Since(began)
			if err != nil || answer.Code != tt.code {
				t.Errorf("%+v, %v; want code %d", answer, err, tt.code)
			}
			if err == nil && answer.Code == rocketmq.Success && !harness.FromAlone(answer) {
				t.Errorf("the remark is %q", answer.Remark)
			}
			if took > 500*time.Millisecond {
				t.Errorf("answered after %v, want at most 500 ms", took)
			}
		})
	}
}

func request(code int, field, value string) *rocketmq.Frame {
	return &rocketmq.Frame{Code: code, Fields: map[string]string{field: value}}
}

func registerTopic(topic, broker string) *rocketmq.Frame {
	f := request(rocketmq.CodeRegisterTopic, "topic", topic)
	f.Body = []byte(`{"queueDatas":[{"brokerName":"` + broker + `","perm":6,"readQueueNums":8,"writeQueueNums":8}]}`)
	return f
}

// checkRefusedWrites checks that the refused writes of the function answersWithoutQuorum had no effect at any peer.
func checkRefusedWrites(t *testing.T, c *harness.Cluster, b rocketmq.Registration) {
	t.Helper()
	for _, n := range c.Nodes {
		for _, topic := range b.Topics {
			if err := harness.Contains(harness.Ask(t, n.Client, rocketmq.RouteOf(topic)).Body, `"perm":6`); err != nil {
				t.Errorf("%s: route of %s: %v", n.ID, topic, err)
			}
		}
		if answer := harness.Ask(t, n.Client, rocketmq.GetKV(harness.Namespace, "refused")); answer.Code != rocketmq.QueryNotFound {
			t.Errorf("%s: the key whose put was refused: %+v", n.ID, answer)
		}
	}
}

func knownRoutes(t *testing.T, conn *rocketmq.Conn, brokers []rocketmq.Registration) {
	var took []time.Duration
	for i := range 500 {
		b := brokers[i%len(brokers)]
		began := time.Now()
		answer, err := conn.Call(harness.Context(t, 5*time.Second), rocketmq.RouteOf(b.Topics[0]))
		took = append(took, time.Since(began))
		if rocketmq.ErrorOf(answer, err) != nil || !strings.Contains(string(answer.Body), b.Addr) {
			t.Fatalf("%+v, %v", answer, err)
		}
	}
	slices.Sort(took)
	t.Logf("response times without a quorum: median %v, 99 %% within %v", took[250], took[495])
	if took[250] > 5*time.Millisecond {
		t.Errorf("median response time %v, want at most 5 ms", took[250])
	}
}

// TestReadsWithoutQuorum promises that a peer without a leader returns the routes of existing topics, but refuses to
// return key-value entries. With the flag --on-no-leader serve, it also returns these entries, and the command "namesrv
// kv get" warns that the value may be old.
func TestReadsWithoutQuorum(t *testing.T) {
	harness.Parallel(t)
	c := harness.PrepareCluster(t)
	refusing, serving := c.Nodes[0], c.Nodes[1]
	serving.AddFlags("--on-no-leader", "serve")
	harness.StartAll(t, c)
	broker := rocketmq.Registration{Cluster: "c", Broker: "b", Addr: "239.4.4.4:10911", Topics: []string{"known", "t2"}}
	harness.MustCall(t, harness.Dial(t, refusing.Client), broker.Frame())
	harness.Put(t, refusing.Client, "key", "value")
	harness.Put(t, serving.Client, "key", "value") // a peer that acknowledges a write has applied it, so both peers now have the key and the route

	for _, n := range []*harness.Node{refusing, serving} {
		pauseAllBut(t, c, n)
		harness.Eventually(t, 20*time.Second, n.ID+" has no leader", func() error {
			return harness.Contains([]byte(harness.Ask(t, n.Client, rocketmq.RouteOf("unknown")).Remark), "not ready")
		})
		if _, err := harness.Try(t, n.Client, rocketmq.RouteOf("known")); err != nil {
			t.Errorf("%s: a known route: %v", n.ID, err)
		}
		value := harness.Ask(t, n.Client, rocketmq.GetKV(harness.Namespace, "key"))
		code, stdout, stderr := harness.Command(t, n, "kv", "get", harness.Namespace, "key")
		switch n {
		case refusing:
			if value.Code != rocketmq.SystemError || !strings.Contains(value.Remark, "no leader can be reached") || code != 3 || !strings.Contains(stderr, "--on-no-leader serve") {
				t.Errorf("%s: a known key: %+v; the command line: code %d, %s", n.ID, value, code, stderr)
			}
		case serving:
			if value.Fields["value"] != "value" || code != 0 || stdout != "value\n" || !strings.Contains(stderr, "answers alone") {
				t.Errorf("%s: a known key: %+v; the command line: code %d, %s%s", n.ID, value, code, stdout, stderr)
			}
		}
		for _, other := range c.Nodes {
			harness.Signal(t, other, syscall.SIGCONT)
		}
		harness.AwaitReady(t, c.Nodes...)
	}
}

func pauseAllBut(t *testing.T, c *harness.Cluster, n *harness.Node) {
	t.Helper()
	for _, other := range c.Nodes {
		if other != n {
			harness.Signal(t, other, syscall.SIGSTOP)
		}
	}
}
