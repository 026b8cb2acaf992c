//go:build system || long

package clients

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/admin/client"
	"namesrv/fsm"
	"namesrv/internal/testutil/fleetgen"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/test/system/harness"
)

// TestModelAgreesWithJavaRoutes compares package fleet with the queues that the Java client derives from our routes.
// Package fleetgen says what the brokers would do; TestModelAgreesWithRealBrokers checks those rules.
func TestModelAgreesWithJavaRoutes(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default)
	harness.ParallelJVMs(t)
	server := harness.StartNode(t, "n1")
	java := startQueueClient(t, server)
	seen := map[string]int{}
	const batch = 25
	for first := 0; first < harness.ShortOrLong(200, 1000); first += batch {
		t.Run(fmt.Sprint("from seed ", first), func(t *testing.T) {
			var finishers []func()
			for i := range batch {
				target := fleetgen.Server{Addr: server.Client, Drain: adminOf(t, server).Drain}
				finishers = append(finishers, fleetgen.Generate(first+i).Start(t, target))
			}
			for i, finish := range finishers {
				finish()
				compareFleet(t, fleetgen.Generate(first+i), modelOf(t, server), java, seen)
			}
		})
	}
	if want := 2 * (1 + 3*3); len(seen) < want-1 { // plain topics rarely accept only some sends
		t.Errorf("the fleets cover only these answers: %v", seen)
	}
	t.Log(seen)
}

// compareFleet counts the kinds of answer in seen.
func compareFleet(t *testing.T, f fleetgen.Fleet, model *fleet.Model, java *rocketmq.QueueClient, seen map[string]int) {
	all, err := java.List(harness.Context(t, 3*time.Minute), f.Topics...)
	if err != nil {
		t.Fatal(err)
	}
	for _, topic := range f.Topics {
		answer := model.Topic(topic)
		if diff := compareWithClient(answer, withBrokersOf(f, topic, all[topic])); diff != "" {
			t.Errorf("%s (-client +model):\n%s\n%+v\n%+v", topic, diff, answer, f)
		}
		seen[fmt.Sprint("kind ", answer.Kind, ", sending ", answer.Send.Extent)]++
		seen[fmt.Sprint("kind ", answer.Kind, ", reading ", answer.Read.Extent)]++
	}
}

func adminOf(t *testing.T, server *harness.Node) *client.Client {
	admin, err := server.AdminClient()
	if err != nil {
		t.Fatal(err)
	}
	return admin
}

func startQueueClient(t *testing.T, server *harness.Node) *rocketmq.QueueClient {
	java, err := rocketmq.StartQueueClient(t.Context(), t.TempDir(), server.Client)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(java.Kill)
	return java
}

// modelOf returns the model of a server's current tables.
func modelOf(t *testing.T, server *harness.Node) *fleet.Model {
	t.Helper()
	backup, err := adminOf(t, server).SaveSnapshot(harness.Context(t, time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	state, _, err := fsm.ReadBackup(backup, math.MaxInt64)
	if err != nil {
		t.Fatal(err)
	}
	return fleet.Of(state)
}

// withBrokersOf fills in what the brokers of a generated fleet would answer.
func withBrokersOf(f fleetgen.Fleet, topic string, queues rocketmq.ClientQueues) rocketmq.ClientQueues {
	for i, q := range queues.Send {
		queues.Send[i].Works = q.HasIDZero && f.Group(q.Broker).Stores(topic, q.ID)
	}
	for i, q := range queues.Read {
		queues.Read[i].Works = q.Broker != "" && f.Group(q.Broker).Serves(topic, q.ID)
		queues.Read[i].IsLocked = q.HasIDZero
	}
	return queues
}

// usage is what the model and the client must agree on.
type usage struct {
	Send, Read, Lock fleet.Extent
	Sends, Reads     map[string]fleet.Share // by broker, without reasons
	List             []string               // the broker of each queue in the producer's list
}

func compareWithClient(answer fleet.Topic, java rocketmq.ClientQueues) (diff string) {
	model := usage{Send: answer.Send.Extent, Read: answer.Read.Extent, Lock: answer.Lock,
		Sends: map[string]fleet.Share{}, Reads: map[string]fleet.Share{}}
	for _, p := range answer.Parts {
		if p.Send.Used > 0 {
			model.Sends[p.Broker] = fleet.Share{Used: p.Send.Used, Working: p.Send.Working}
		}
		if p.Read.Used > 0 {
			model.Reads[p.Broker] = fleet.Share{Used: p.Read.Used, Working: p.Read.Working}
		}
	}
	for _, target := range answer.Targets {
		model.List = append(model.List, slices.Repeat([]string{target.Broker}, target.Queues)...)
	}

	var want usage
	want.Sends, want.Send = sharesOf(java.Send, func(q rocketmq.ClientQueue) bool { return q.Works })
	want.Reads, want.Read = sharesOf(java.Read, func(q rocketmq.ClientQueue) bool { return q.Works })
	_, want.Lock = sharesOf(java.Read, func(q rocketmq.ClientQueue) bool { return q.Works && q.IsLocked })
	for _, sent := range java.Send {
		isRead := func(q rocketmq.ClientQueue) bool { return q.Broker == sent.Broker && q.ID == sent.ID && q.Works }
		if sent.Works && !slices.ContainsFunc(java.Read, isRead) {
			want.Read = min(want.Read, fleet.Some)
		}
		if answer.Kind == fleet.Static {
			sent.Broker = ""
		}
		want.List = append(want.List, sent.Broker)
	}
	return cmp.Diff(want, model)
}

func sharesOf(queues []rocketmq.ClientQueue, works func(rocketmq.ClientQueue) bool) (map[string]fleet.Share, fleet.Extent) {
	shares, working := map[string]fleet.Share{}, 0
	for _, q := range queues {
		s := shares[q.Broker]
		if s.Used++; works(q) {
			s.Working++
			working++
		}
		shares[q.Broker] = s
	}
	switch working {
	case 0:
		return shares, fleet.None
	case len(queues):
		return shares, fleet.All
	}
	return shares, fleet.Some
}
