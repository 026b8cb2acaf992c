package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/fsm"
	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/remoting/protocol"
)

func stateAfter(t *testing.T, commands ...fsm.Proposal) *fsm.State {
	t.Helper()
	tables := fsm.New()
	for i, command := range commands {
		decoded, err := fsm.Decode(command.Encode(fsm.Level))
		if err != nil {
			t.Fatal(err)
		}
		tables.Apply(uint64(i+1), 1, decoded)
	}
	return tables.State()
}

// snapshotAfter returns the snapshot of the tables that result from some log commands.
func snapshotAfter(t *testing.T, contacts liveness.Contacts, commands ...fsm.Proposal) *findings.Input {
	t.Helper()
	s, state := &findings.Input{Now: time.Now()}, stateAfter(t, commands...)
	addTables(s, fleet.Of(state), state, contacts)
	return s
}

// register returns the registration of a master at NAME:1, with writable topics.
func register(name string, topics ...string) fsm.Proposal {
	r := &fsm.Registration{Cluster: "C", Broker: name, Addr: name + ":1", HasTable: true}
	for _, topic := range topics {
		r.Topics = append(r.Topics, protocol.TopicConfig{Name: topic, ReadQueueNums: 8, WriteQueueNums: 8, Perm: 6})
	}
	return fsm.RegisterBroker(r)
}

func TestSnapshotLeavesOutCopiedSystemTopics(t *testing.T) {
	copied := func(name string) fsm.Proposal {
		return fsm.RegisterBroker(&fsm.Registration{Cluster: "C", Broker: name, Addr: name + ":1", HasTable: true,
			Topics: []protocol.TopicConfig{
				{Name: "T", ReadQueueNums: 8, WriteQueueNums: 8, Perm: 6},
				{Name: "orig", ReadQueueNums: 1, WriteQueueNums: 1, Perm: 7},
			}})
	}
	s := snapshotAfter(t, liveness.Contacts{},
		copied("orig"), copied("dead"), copied("emptied"), copied("running"),
		fsm.RemoveBrokers([]fsm.Removal{{Key: fsm.Key("C", "orig", "orig:1"), LogIndex: 1}}),
		fsm.RemoveBrokers([]fsm.Removal{{Key: fsm.Key("C", "dead", "dead:1"), LogIndex: 2}}),
		fsm.DropTopics(fsm.TopicDrop{Key: fsm.Key("C", "emptied", "emptied:1"), Topics: []string{"T", "orig"}}),
	)
	var routed []string
	for topic := range s.Topics {
		routed = append(routed, topic.Name)
	}
	lists := map[string][]string{"routed": routed, "of the dead broker": s.Died[0].Topics, "lost": s.Groups[0].Lost}
	for what, got := range lists {
		if !slices.Equal(got, []string{"T"}) {
			t.Errorf("topics %s: %v", what, got)
		}
	}
	if !s.LookUp("orig").IsInternal {
		t.Error("orig is looked up as a user's topic")
	}
}

func TestSnapshotOfADeadBroker(t *testing.T) {
	const why = "silent for 120 s"
	s := snapshotAfter(t, liveness.Contacts{}, register("dead", "only", "shared"), register("running", "shared", "x"),
		fsm.RemoveBrokers([]fsm.Removal{{Key: fsm.Key("C", "dead", "dead:1"), LogIndex: 1, Why: why}}))
	want := []findings.DeadGroup{{Name: "dead", Address: "dead:1", Time: time.UnixMilli(1), Why: why,
		Topics: []string{"only", "shared"}, Unrouted: []string{"only"}}}
	if diff := cmp.Diff(want, s.Died); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestSnapshotShowsStoppedWrites(t *testing.T) {
	s := snapshotAfter(t, liveness.Contacts{},
		register("open", "T", "U"), register("wiped", "T", "U"), fsm.WipeWrite("wiped"))
	queues := s.LookUp("T").Queues
	if len(queues) != 2 {
		t.Fatalf("queues: %+v", queues)
	}
	for _, q := range queues {
		if isWiped := q.Group == "wiped"; (q.ClosedBy == fleet.Wiped) != isWiped || (q.ClosedBy == fleet.NoReason) == isWiped || q.Perm != 6 {
			t.Errorf("%+v", q)
		}
	}
	if open, wiped := s.Groups[0].WriteStop, s.Groups[1].WriteStop; open != nil || wiped == nil {
		t.Errorf("causes of the stop: %v and %v, want one only for the second group", open, wiped)
	}
}

func TestSnapshotCombinesABrokersConnections(t *testing.T) {
	s := snapshotAfter(t, liveness.Contacts{Connections: map[string][]liveness.Connection{
		fsm.Key("C", "b", "b:1"): {
			{Member: "n1-aa", Source: "10.0.0.1", Seen: time.Second},
			{Member: "n2-bb", Source: "10.0.0.2", Seen: time.Minute},
		},
	}}, register("b"))
	want := []findings.Broker{{Address: "b:1", Registered: 1, Peers: []string{"n1", "n2"},
		Sources: []string{"10.0.0.1", "10.0.0.2"}, Seen: s.Now.Add(-time.Second)}}
	if diff := cmp.Diff(want, s.Groups[0].Brokers); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestSnapshotLimitsOrderConfigurations(t *testing.T) {
	const fitting = 16
	value := strings.Repeat("x", maxOrderBytes/fitting-2*orderOverhead)
	var commands []fsm.Proposal
	for i := range 2 * fitting {
		commands = append(commands, fsm.PutKV(fsm.OrderNamespace, fmt.Sprint("T", i), value))
	}
	if got := len(snapshotAfter(t, liveness.Contacts{}, commands...).Orders); got != fitting {
		t.Errorf("%d order configurations, want %d", got, fitting)
	}
}

func TestSnapshotNamesOtherCluster(t *testing.T) {
	slave := &fsm.Registration{Cluster: "D", Broker: "a", Addr: "a:2", ID: 1}
	g := snapshotAfter(t, liveness.Contacts{}, register("a"), fsm.RegisterBroker(slave)).Groups[0]
	if g.Cluster != "C" || g.Brokers[0].OtherCluster != "" || g.Brokers[1].OtherCluster != "D" {
		t.Errorf("got %+v, want only the slave in cluster D", g)
	}
}

func TestSnapshotOfAnInterruptedRestore(t *testing.T) {
	placeholders := &fsm.Registration{Cluster: "C", Broker: "a", Addr: "a:1", HasTable: true,
		Topics: []protocol.TopicConfig{{Name: "only", Perm: 4}, {Name: "shared", Perm: 4}}}
	s := snapshotAfter(t, liveness.Contacts{}, register("a", "only", "shared"), register("b", "shared", "x"),
		fsm.RemoveBrokers([]fsm.Removal{{Key: fsm.Key("C", "a", "a:1"), LogIndex: 1}}), fsm.RegisterBroker(placeholders))
	if g := s.Groups[0]; fmt.Sprint(g.Lost, g.Shrunk, g.LostSole) != "[only] [shared] true" {
		t.Errorf("lost: %v, shrunk: %v, a sole loss: %v", g.Lost, g.Shrunk, g.LostSole)
	}
}
