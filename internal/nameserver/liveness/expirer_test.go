package liveness

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/fsm"
	"namesrv/internal/util/pauseclock"
	"namesrv/remoting/protocol"
)

// TestLargeBrokersAreRemovedOneByOne promises that a client which disconnects many large brokers at once does not cause
// a log entry that takes long to apply.
func TestLargeBrokersAreRemovedOneByOne(t *testing.T) {
	f := fsm.New()
	var marked []MarkedBroker
	for _, broker := range []string{"large1", "large2", "small1", "small2", "small3"} {
		reg := fsm.Registration{Broker: broker, Addr: broker + ":1", Cluster: "c", HasTable: true}
		for i := 0; broker[0] == 'l' && i < 60_000; i++ {
			reg.Topics = append(reg.Topics, protocol.TopicConfig{Name: fmt.Sprint(broker, "-", i)})
		}
		f.Apply(1, 0, decoded(t, fsm.RegisterBroker(&reg)))
		marked = append(marked, MarkedBroker{ID: fsm.Key("c", broker, reg.Addr)})
	}
	parts := splitRemovals(f.State(), marked)
	if len(parts) != 2 || len(parts[0]) != 1 || len(parts[1]) != 4 {
		t.Errorf("brokers are removed in these groups: %v", parts)
	}
}

// Each log entry copies the topics again, so brokers that have the same topics should share one.
func TestBrokersWithTheSameTopicsAreRemovedTogether(t *testing.T) {
	const topics, perEntry = 10_000, maxRemovedQueues / 10_000
	f, r := fsm.New(), fsm.Registration{Cluster: "c", HasTable: true}
	for i := range topics {
		r.Topics = append(r.Topics, protocol.TopicConfig{Name: strconv.Itoa(topics + i)})
	}
	var marked []MarkedBroker
	for i := range perEntry + 1 {
		r.Broker, r.Addr = "b"+strconv.Itoa(i), "a:"+strconv.Itoa(i)
		f.Apply(1, 0, decoded(t, fsm.RegisterBroker(&r)))
		marked = append(marked, MarkedBroker{ID: fsm.Key("c", r.Broker, r.Addr)})
	}
	if parts := splitRemovals(f.State(), marked); len(parts) != 2 || len(parts[0]) != perEntry {
		t.Errorf("%d log entries, and the first has %d brokers", len(parts), len(parts[0]))
	}
}

// TestMembersAreRemovedTogether covers a client that leaves many slaves of a group with many topics behind. With one log
// entry for each of them, the cluster would be busy long after the client has gone.
func TestMembersAreRemovedTogether(t *testing.T) {
	f := fsm.New()
	var marked []MarkedBroker
	for id := range 5 {
		r := &fsm.Registration{Broker: "b", Cluster: "c", ID: int64(id), Addr: "a:" + strconv.Itoa(id), HasTable: id == 0}
		for i := 0; r.HasTable && i < maxRemovedTopics/2; i++ {
			r.Topics = append(r.Topics, protocol.TopicConfig{Name: strconv.Itoa(i)})
		}
		f.Apply(1, 0, decoded(t, fsm.RegisterBroker(r)))
		marked = append(marked, MarkedBroker{ID: fsm.Key("c", "b", r.Addr)})
	}
	if parts := splitRemovals(f.State(), marked); len(parts) != 1 {
		t.Errorf("%d log entries for one group", len(parts))
	}
}

func decoded(t testing.TB, command fsm.Proposal) fsm.Command {
	t.Helper()
	c, err := fsm.Decode(command.Encode(fsm.Level))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestLoggedTimeoutThatOverflows(t *testing.T) {
	for _, millis := range []int64{9223372036854, 9223372036855, 1 << 62, 1<<63 - 1} {
		reg := fsm.Registration{Broker: "b", Addr: "10.0.0.1:10911", Cluster: "c", TimeoutMillis: millis, HasTable: true,
			Topics: []protocol.TopicConfig{{Name: "t1"}, {Name: "t2"}}}
		tables := fsm.New()
		tables.Apply(1, 0, decoded(t, fsm.RegisterBroker(&reg)))
		for _, e := range newDeadlines(tables.State, pauseclock.NewClock(), false).entries {
			if e.timeout != MaxTimeout {
				t.Errorf("%d ms in the log count as %v, want %v", millis, e.timeout, MaxTimeout)
			}
		}
	}
}

// interruptedLeader is a cluster of one member that stops leading while it probes a broker. Like an isolated peer, it
// confirms reads even with a canceled context.
type interruptedLeader struct {
	Leader
	stopLeading context.CancelFunc
}

func (l interruptedLeader) Call(ctx context.Context, _ string, _ []byte) ([]byte, error) {
	l.stopLeading()
	return nil, ctx.Err()
}

func (interruptedLeader) MemberID() string                                   { return "n1" }
func (interruptedLeader) MemberIDs() []string                                { return []string{"n1"} }
func (interruptedLeader) ReplicaIDs() []string                               { return nil }
func (interruptedLeader) RoundTrip() time.Duration                           { return time.Second }
func (interruptedLeader) IsIsolated() bool                                   { return true }
func (interruptedLeader) HasRespondedSince(string, time.Time) bool           { return false }
func (interruptedLeader) ReadIndex(context.Context, ...string) (bool, error) { return false, nil }

func TestCanceledProbeRemovesNoBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := newLeader(1, timeout)
		table.Disconnected([]string{k00})
		time.Sleep(2 * settleTime)

		remove := func(_ context.Context, r fsm.Removal, _ bool) error {
			t.Errorf("broker %q was removed: %s", r.Key, r.Why)
			return errors.ErrUnsupported
		}
		e := NewIsolatedExpirer(table.tables, pauseclock.NewClock(), time.Second, hclog.NewNullLogger(), remove)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		e.scan(ctx, leaderTerm{Node: interruptedLeader{stopLeading: cancel}}, table.Deadlines)
		if ctx.Err() == nil {
			t.Error("the broker was not probed")
		}
	})
}

func TestCauseOfRemoval(t *testing.T) {
	for marked, want := range map[MarkedBroker]string{
		{Timeout: time.Minute}:       "silent for 60 s",
		{Mute: true}:                 "overdue, and did not answer within 5 s",
		{Mute: true, Orphan: true}:   "registered with no reachable peer, and probes began to fail",
		{Orphan: true, Unseen: true}: "did not register after the name servers restarted",
		{Unseen: true, Closed: true}: "last connection closed",
	} {
		if got := marked.cause().Symptom(); got != want {
			t.Errorf("%+v: %q, want %q", marked, got, want)
		}
	}
}
