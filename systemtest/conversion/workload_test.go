//go:build system || long

package conversion

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/systemtest/harness"
)

var (
	topics     = []string{"t0", "t1", "t2", "t3", "t4", "t5", "static"}
	namespaces = []string{"ns0", "ns1", "ORDER_TOPIC_CONFIG"}
	settings   = []string{"deleteTopicWithBrokerRegistration", "supportActingMaster", "notifyMinBrokerIdChanged", "returnOrderTopicConfigToBroker"}
)

// workload sends random changes to a server. It uses few names, so that brokers take each other's IDs and addresses.
type workload struct {
	*rand.Rand
	conns []*rocketmq.Conn
	sent  []rocketmq.Registration
}

func newWorkload(seed uint64) *workload { return &workload{Rand: rand.New(rand.NewPCG(seed, 0))} }

// run sends changes over new connections. They stay open, because a server removes the brokers of a closed one.
func (w *workload) run(t *testing.T, n *harness.Node, changes int) {
	t.Helper()
	w.conns = []*rocketmq.Conn{harness.Dial(t, n.Client), harness.Dial(t, n.Client)}
	for range changes {
		if _, err := pick(w, w.conns).Call(t.Context(), w.next()); err != nil { // a refusal is part of the workload
			t.Fatal(err)
		}
	}
}

func pick[T any](w *workload, from []T) T { return from[w.IntN(len(from))] }

func (w *workload) broker() string { return "b" + strconv.Itoa(w.IntN(5)) }

func (w *workload) next() *rocketmq.Frame {
	request := func(code int, fields ...string) *rocketmq.Frame {
		f := &rocketmq.Frame{Code: code, Fields: map[string]string{}}
		for pair := range slices.Chunk(fields, 2) {
			f.Fields[pair[0]] = pair[1]
		}
		return f
	}
	switch p := w.IntN(100); {
	case p < 35 || len(w.sent) == 0:
		return w.registration()
	case p < 45:
		return pick(w, w.sent[max(0, len(w.sent)-5):]).Frame()
	case p < 55:
		return pick(w, w.sent[max(0, len(w.sent)-10):]).Unregister()
	case p < 67:
		return request(pick(w, []int{rocketmq.CodeWipeWrite, rocketmq.CodeAddWrite}), "brokerName", w.broker())
	case p < 71:
		return request(rocketmq.CodeDeleteTopic, "topic", pick(w, topics[:6]), "clusterName", pick(w, []string{"", "c0", "c1"}))
	case p < 77:
		f := request(rocketmq.CodeRegisterTopic, "topic", pick(w, topics[:6]))
		f.Body = fmt.Appendf(nil, `{"queueDatas":[{"brokerName":%q,"perm":6,"readQueueNums":3,"writeQueueNums":2,"topicSysFlag":1}]}`, w.broker())
		return f
	case p < 82:
		return rocketmq.UpdateConfig(fmt.Sprintf("%s=%t", pick(w, settings), w.IntN(2) == 0))
	case p < 87:
		return rocketmq.DeleteKV(pick(w, namespaces), pick(w, topics))
	}
	return rocketmq.PutKV(pick(w, namespaces), pick(w, topics), fmt.Sprint("b0:", w.IntN(100)))
}

func (w *workload) registration() *rocketmq.Frame {
	r := rocketmq.Registration{
		Cluster: "c" + strconv.Itoa(w.IntN(8)/7), Broker: w.broker(), Addr: fmt.Sprintf("127.0.9.%d:1", 1+w.IntN(12)), ID: w.IntN(3),
		Counter: int64(w.IntN(3)), Epoch: w.IntN(6) / 4, Queues: 1 + w.IntN(4), TimeoutMS: 600_000,
		Topics: slices.DeleteFunc(slices.Clone(topics[:6]), func(string) bool { return w.IntN(2) == 0 }),
	}
	w.sent = append(w.sent, r)
	f := r.Frame()
	if w.IntN(2) == 0 {
		f.Fields["enableActingMaster"], f.Fields["__ZONE_NAME"] = "true", "z"+r.Broker
	}
	return f
}

// registerLarge registers a broker with a static topic, and so many others that its log entry is compressed.
func registerLarge(t *testing.T, n *harness.Node) {
	t.Helper()
	r := rocketmq.Registration{Cluster: "c0", Broker: "large", Addr: "127.0.9.99:1", Topics: []string{"static"}, TimeoutMS: 600_000}
	for i := range 5000 {
		r.Topics = append(r.Topics, fmt.Sprint("one-of-many-", i))
	}
	f := r.Frame()
	f.Body = bytes.Replace(f.Body, []byte(`"topicQueueMappingInfoMap":{}`), []byte(`"topicQueueMappingInfoMap":{"static":`+
		`{"bname":"large","currIdMap":{"0":0,"1":1},"dirty":false,"epoch":7,"scope":"__global__","topic":"static","totalQueues":2}}`), 1)
	delete(f.Fields, "bodyCrc32")
	harness.MustCall(t, harness.Dial(t, n.Client), f)
}

// shown returns what a server answers about brokers, routes, KV entries and shared settings.
func shown(t *testing.T, n *harness.Node) map[string]string {
	t.Helper()
	requests := harness.ReadRequests(append([]string{"one-of-many-7"}, topics...))
	for _, name := range namespaces {
		requests = append(requests, rocketmq.KVList(name))
	}
	answers := make(map[string]string)
	for _, f := range requests {
		answer := harness.Ask(t, n.Client, f)
		answers[fmt.Sprint(f.Code, f.Fields, f.Version)] = fmt.Sprintf("%d %s", answer.Code, answer.Body)
	}
	for line := range strings.Lines(harness.Settings(t, n)) {
		if name, value, _ := strings.Cut(line, "="); slices.Contains(settings, name) {
			answers[name] = value
		}
	}
	return answers
}

func checkShown(t *testing.T, want map[string]string, nodes ...*harness.Node) {
	t.Helper()
	for _, n := range nodes {
		if diff := cmp.Diff(want, shown(t, n)); diff != "" {
			t.Errorf("%s answers differently (-format 1 +now):\n%.4000s", n.ID, diff)
		}
	}
}
