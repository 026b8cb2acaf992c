package nameserver

import (
	"context"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting/protocol"
)

// ledRig is a test server with a real Raft cluster of one member, which is the leader. It scans for silent brokers only
// when the test calls markWhenDue.
type ledRig struct {
	*rig
	leading *LeaderTasks
	lead    cluster.Leadership
}

func newLedRig(t *testing.T) *ledRig {
	t.Helper()
	tables := store.NewTables()
	sessions := NewSessions(tables, runClock(t), clientOf(noBrokers{}))
	r := &ledRig{rig: &rig{t: t, tables: tables, sessions: sessions}}
	r.leading = NewLeaderTasks(LeaderConfig{Interval: time.Hour, Logger: hclog.NewNullLogger()}, tables, sessions)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	leads := make(chan cluster.Leadership, 1)
	node, err := cluster.Open(cluster.Config{
		NodeID: "n1", DataDir: t.TempDir(), Listener: l, Advertise: l.Addr().String(), Single: true,
		Init:         func(map[string]string) []byte { return fsm.Init(nil, nil, "", nil).Encode(fsm.Level) },
		StateMachine: tables, Renewer: r.leading, HandlePeerMessage: r.leading.HandlePeerMessage,
		Lead:    func(ctx context.Context, lead cluster.Leadership) { leads <- lead; r.leading.Lead(ctx, lead) },
		Profile: cluster.LAN, Removed: func() {}, Advise: func(error) string { return "" },
		Fatal:  func(err error) { t.Error(err) },
		Logger: hclog.NewNullLogger(),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := node.Close(); err != nil {
			t.Error(err)
		}
	})
	select {
	case r.lead = <-leads:
	case <-time.After(20 * time.Second):
		t.Fatal("it does not lead")
	}
	for end := time.Now().Add(20 * time.Second); node.FeatureLevel() < fsm.Level; time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("it does not raise the feature level")
		}
	}
	r.service = NewService(Config{Logger: hclog.NewNullLogger()}, tables, node, sessions)
	r.serve(t)
	return r
}

// markWhenDue waits until the deadline of a broker has passed, and then marks the broker for removal.
func (r *ledRig) markWhenDue(key string) []liveness.MarkedBroker {
	r.t.Helper()
	for end := time.Now().Add(10 * time.Second); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		if table := r.leading.expirer.Deadlines(); table != nil {
			table.Due() // MarkDue judges by the time of this call
			if marked := table.MarkDue([]string{key}); len(marked) > 0 {
				return marked
			}
		}
	}
	r.t.Fatal("it was never silent for too long")
	return nil
}

// TestRegistrationBetweenJudgementAndRemoval promises that a broker stays if it registers after the leader has decided to
// remove it, but before the removal is applied. Its new registration must be written to the Raft log even if it changes
// nothing, because the removal is valid only for the old registration.
func TestRegistrationBetweenJudgementAndRemoval(t *testing.T) {
	t.Parallel()
	b := master("t1", "t2")
	b.extra = fields{"heartbeatTimeoutMillis": strconv.FormatInt(liveness.MinTimeout.Milliseconds(), 10)}
	changed := b
	changed.counter++
	for _, tc := range []struct {
		name  string
		delay func(r *ledRig, same *client) // what the broker does after the leader has decided to remove it
		stays bool
	}{
		{"nothing", func(*ledRig, *client) {}, false},
		{"the same over its connection", func(_ *ledRig, same *client) { same.register(b) }, true},
		{"the same over a new connection", func(r *ledRig, _ *client) { r.dial().register(b) }, true},
		{"a changed one", func(_ *ledRig, same *client) { same.register(changed) }, true},
		{"a heartbeat", func(_ *ledRig, same *client) {
			same.want(protocol.Success, protocol.BrokerHeartbeat, b.unregister())
		}, false}, // the broker learns with its next QUERY_DATA_VERSION that it must register again
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel() // each case waits for the timeout of a broker
			r := newLedRig(t)
			conn := r.dial()
			conn.register(b)
			marked := r.markWhenDue(b.key())
			tc.delay(r, conn)
			r.leading.expirer.Remove(t.Context(), r.lead.Node, r.lead.Term, marked)
			if stays := r.tables.State().RegisteredByKey(b.key()) != nil; stays != tc.stays {
				t.Errorf("stays: %v, want %v", stays, tc.stays)
			}
			if events := r.tables.State().History().All(); !tc.stays && events[len(events)-1].BrokerCluster == "" {
				t.Errorf("the removal was not proposed at the level of the cluster: %+v", events[len(events)-1])
			}
			conn.register(b) // the next registration must always bring the broker back
			if r.tables.State().RegisteredByKey(b.key()) == nil || r.tables.State().Topic("t2") == nil {
				t.Error("the next registration did not bring it back")
			}
		})
	}
}

// TestLeaderKeepsTimeBetweenScans promises that a leader does not mistake the time between two scans for a pause of its
// process. Otherwise, silent brokers would never be removed.
func TestLeaderKeepsTimeBetweenScans(t *testing.T) {
	t.Parallel() // the test waits in real time
	r := newLedRig(t)
	b := master("t1", "t2")
	b.extra = fields{"heartbeatTimeoutMillis": strconv.FormatInt(liveness.MinTimeout.Milliseconds(), 10)}
	r.dial().register(b)
	table := r.leading.expirer.Deadlines()
	table.Due()                                     // the first scan after a registration sets its deadline
	<-time.After(liveness.MinTimeout + time.Second) // no scan reads the clock during this time
	if marked := table.MarkDue(table.Due().Keys); len(marked) != 1 {
		t.Errorf("%d brokers are silent for too long, want 1", len(marked))
	}
}
