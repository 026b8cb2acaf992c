package liveness

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/fsm"
	"namesrv/internal/util/pauseclock"
)

const timeout = 120 * time.Second

// key returns the key of one of the brokers of newTable.
func key(i int) string { return fsm.Key("c", fmt.Sprintf("k%04d", i), "a:1") }

var k00 = key(0)

// testTable contains the deadlines of a leader, and its tables.
type testTable struct {
	*Deadlines
	tables *fsm.FSM
}

func (table testTable) apply(index uint64, command fsm.Proposal) {
	decoded, err := fsm.Decode(command.Encode(fsm.Level))
	if err != nil {
		panic(err)
	}
	table.tables.Apply(index, 0, decoded)
}

func (table testTable) register(i int, index uint64, timeout time.Duration) {
	table.apply(index, fsm.RegisterBroker(&fsm.Registration{Cluster: "c", Broker: fmt.Sprintf("k%04d", i), Addr: "a:1", TimeoutMillis: timeout.Milliseconds()}))
}

// newLeader returns the deadlines of a leader with n brokers that has just been elected.
func newLeader(n int, timeout time.Duration) testTable {
	table := testTable{tables: fsm.New()}
	for i := range n {
		table.register(i, 1, timeout)
	}
	table.Deadlines = newDeadlines(table.tables.State, pauseclock.NewClock(), false)
	return table
}

// newTable returns the deadlines of a leader with n brokers. The leader was elected 59 seconds ago, so the extra minute
// that brokers get after an election ends in one second.
func newTable(n int) testTable { return lateInGrace(n, timeout) }

func lateInGrace(n int, timeout time.Duration) testTable {
	table := newLeader(n, timeout)
	elapse(table, table.grace(timeout)-time.Second)
	return table
}

// elapse advances the simulated time in small steps. The clock would ignore a single long step, because it would look
// like a pause of the process.
func elapse(table testTable, d time.Duration) {
	for range d / (500 * time.Millisecond) {
		time.Sleep(500 * time.Millisecond)
		table.clock.Now()
	}
}

// check runs a test with simulated time.
func check(t *testing.T, f func(t *testing.T)) {
	t.Helper()
	synctest.Test(t, f)
}

func wantDue(t *testing.T, table testTable, want ...string) {
	t.Helper()
	if got := table.Due().Keys; !slices.Equal(got, want) {
		t.Errorf("due: %v, want %v", got, want)
	}
}

func TestNewLeaderGivesFullTimeoutAndGrace(t *testing.T) {
	check(t, func(t *testing.T) {
		table := newLeader(1, timeout)
		elapse(table, timeout+59*time.Second)
		wantDue(t, table)
		elapse(table, 2*time.Second)
		wantDue(t, table, k00)
	})
}

// TestIsolatedPeerGivesNoGrace covers a broker that gives up its connection while its registration waits for the lost majority.
// The peer has heard it, but has not seen it leave.
func TestIsolatedPeerGivesNoGrace(t *testing.T) {
	check(t, func(t *testing.T) {
		table := newLeader(1, timeout)
		table.Deadlines = newDeadlines(table.tables.State, pauseclock.NewClock(), true)
		table.Inherit(k00, Observation{Seen: true})
		elapse(table, timeout-time.Second)
		wantDue(t, table)
		elapse(table, 2*time.Second)
		wantDue(t, table, k00)
	})
}

func TestRestoredTablesGetGrace(t *testing.T) {
	check(t, func(t *testing.T) {
		table := newTable(1)
		elapse(table, timeout)
		restore, err := fsm.NewRestore(table.tables.State())
		if err != nil {
			t.Fatal(err)
		}
		table.apply(2, restore.Proposal(""))
		wantDue(t, table)
		elapse(table, timeout+graceTime-time.Second)
		wantDue(t, table)
		elapse(table, 2*time.Second)
		wantDue(t, table, k00)
	})
}

func TestRequestsExtendTheDeadline(t *testing.T) {
	for name, hear := range map[string]func(testTable){
		"registration":                  func(table testTable) { table.Renew([]string{k00}) },
		"request that a peer remembers": func(table testTable) { table.Observe(k00, Observation{Seen: true}) },
		"changed registration":          func(table testTable) { table.register(0, 2, timeout); table.Due() },
	} {
		t.Run(name, func(t *testing.T) {
			check(t, func(t *testing.T) {
				table := newTable(2)
				elapse(table, timeout-time.Second)
				hear(table)
				elapse(table, timeout-time.Second)
				if slices.Contains(table.Due().Keys, k00) {
					t.Error("the broker is due before its timeout has passed")
				}
				elapse(table, 3*time.Second)
				if !slices.Contains(table.Due().Keys, k00) {
					t.Error("the broker is not due after its timeout")
				}
			})
		})
	}
}

func TestOldRequestDoesNotExtendTheDeadline(t *testing.T) {
	check(t, func(t *testing.T) {
		table := newTable(1)
		elapse(table, timeout+2*time.Second)
		wantDue(t, table, k00)
		table.Observe(k00, Observation{Seen: true, Ago: timeout + time.Second})
		if len(table.MarkDue([]string{k00})) != 1 {
			t.Error("a broker that no peer has heard in time stays")
		}
	})
}

func TestDisconnectedBroker(t *testing.T) {
	for _, tc := range []struct {
		name  string
		after func(testTable)
		due   bool
	}{
		{"stays away", func(testTable) {}, true},
		{"registers again", func(table testTable) { table.Renew([]string{k00}) }, false},
		{"is connected to another peer", func(table testTable) { table.Observe(k00, Observation{Connected: true}) }, false},
		{"is known to another peer, without a connection", func(table testTable) { table.Observe(k00, Observation{Seen: true, Ago: time.Second}) }, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			check(t, func(t *testing.T) {
				table := newTable(3)
				elapse(table, time.Second)
				table.Disconnected([]string{k00, "unknown"})
				wantDue(t, table) // not due yet, because the broker has half a second to open a new connection
				elapse(table, time.Second)
				wantDue(t, table, k00)
				tc.after(table)
				marked := table.MarkDue([]string{k00})
				if len(marked) == 1 != tc.due || tc.due && !marked[0].Closed {
					t.Errorf("marked %v, want %v", marked, tc.due)
				}
			})
		})
	}
}

// TestReportDuringAScan promises that a broker is not removed if it registers again while the leader asks the peers
// about it. A peer can then still report that the broker has closed an old connection. After such a report, the leader
// must first ask the peers again.
func TestReportDuringAScan(t *testing.T) {
	check(t, func(t *testing.T) {
		table := newTable(1)
		table.Disconnected([]string{k00})
		elapse(table, time.Second)
		wantDue(t, table, k00)
		table.Renew([]string{k00})
		table.Disconnected([]string{k00})
		elapse(table, time.Second) // the responses of the peers take this long
		if marked := table.MarkDue([]string{k00}); len(marked) > 0 {
			t.Errorf("marked %v, which has registered again", marked)
		}
		wantDue(t, table, k00) // the next scan asks the peers again
	})
}

func TestMarkedRegistration(t *testing.T) {
	check(t, func(t *testing.T) {
		table := newTable(1)
		if table.Mark(k00, 7) || !table.Mark(k00, 1) {
			t.Fatal("Mark must accept the newest registration only")
		}
		if refused := table.Renew([]string{k00, "unknown"}); !slices.Equal(refused, []string{k00, "unknown"}) {
			t.Errorf("refused: %v, want both", refused)
		}
		table.register(0, 2, timeout)
		table.Due()
		if refused := table.Renew([]string{k00}); len(refused) != 0 {
			t.Error("the new registration is still marked")
		}
		table.Mark(k00, 2)
		elapse(table, markTime)
		if refused := table.Renew([]string{k00}); len(refused) != 0 {
			t.Error("the mark of a removal that failed has no end")
		}
	})
}

// TestMarkDelaysNoRemoval promises that a dead broker is removed in time even if Mark is called for it. Mark is called
// for each request to unregister a broker. If it delayed the removal, clients could keep a dead broker registered for
// ever by repeating this request.
func TestMarkDelaysNoRemoval(t *testing.T) {
	check(t, func(t *testing.T) {
		table := newTable(1)
		table.Disconnected([]string{k00})
		table.Mark(k00, 1)
		elapse(table, time.Second)
		wantDue(t, table, k00)
		if len(table.MarkDue([]string{k00})) != 1 {
			t.Error("the broker is not removed")
		}
	})
}

// TestLongestDeadFirst promises that Due returns a dead broker even if thousands of others seem to be dead for a moment.
func TestLongestDeadFirst(t *testing.T) {
	check(t, func(t *testing.T) {
		const many = 2 * maxDue
		table := newTable(many)
		dead := key(many - 1)
		table.Disconnected([]string{dead})
		elapse(table, time.Second)
		for i := range many {
			table.Disconnected([]string{key(i)})
		}
		elapse(table, time.Second)
		if due := table.Due().Keys; len(due) != maxDue || due[0] != dead {
			t.Errorf("%d are due, the first one is %s; want %d and %s", len(due), due[0], maxDue, dead)
		}
	})
}

func TestMostBrokersSilentAtOnce(t *testing.T) {
	check(t, func(t *testing.T) {
		table := newTable(40)
		elapse(table, timeout+2*time.Second)
		if c := table.Due(); c.Postponed != 40 || len(c.Keys) != 0 {
			t.Fatalf("%d postponed, %d due; want all postponed", c.Postponed, len(c.Keys))
		}
		elapse(table, timeout+time.Second)
		c := table.Due()
		if c.Postponed != 0 || len(c.Keys) != 40 {
			t.Fatalf("%d postponed, %d due; want all due", c.Postponed, len(c.Keys))
		}
		if n := len(table.MarkDue(c.Keys)); n != 10 {
			t.Errorf("%d are removed at once, want a quarter", n)
		}
	})
}

// TestPausedLeader promises that no broker seems dead because the leader's process was paused. When the process
// continues, it has not yet read the requests that brokers sent during the pause.
func TestPausedLeader(t *testing.T) {
	for _, pause := range []time.Duration{3 * time.Second, 9 * time.Second, 11 * time.Second, time.Hour} {
		t.Run(pause.String(), func(t *testing.T) {
			check(t, func(t *testing.T) {
				const short = 4 * time.Second
				table := lateInGrace(1, short)
				for range 20 {
					time.Sleep(time.Second)
					table.Renew([]string{k00})
					wantDue(t, table)
				}
				time.Sleep(pause)
				wantDue(t, table)
				elapse(table, 2*short)
				wantDue(t, table, k00)
			})
		})
	}
}

// TestResponsesOfPeersGetOld covers a busy leader that needs longer than a broker's timeout between asking the peers and
// marking the broker. The broker may have sent further heartbeats in this time.
func TestResponsesOfPeersGetOld(t *testing.T) {
	check(t, func(t *testing.T) {
		table := lateInGrace(1, 3*time.Second)
		elapse(table, 5*time.Second)
		wantDue(t, table, k00)
		table.Observe(k00, Observation{Connected: true, Seen: true})
		elapse(table, 4*time.Second)
		if len(table.MarkDue([]string{k00})) > 0 {
			t.Error("the broker is marked, although it was alive when the leader asked")
		}
	})
}

// TestBusyPeerMayHaveTheBroker promises that neither a disconnection nor a short timeout removes a broker while a running
// peer does not answer.
func TestBusyPeerMayHaveTheBroker(t *testing.T) {
	check(t, func(t *testing.T) {
		table := lateInGrace(1, 3*time.Second)
		for _, want := range []int{0, 0, 1} {
			table.Disconnected([]string{k00})
			elapse(table, incompleteTimeout/2)
			wantDue(t, table, k00)
			table.Observe(k00, Observation{PeerBusy: true})
			if n := len(table.MarkDue([]string{k00})); n != want {
				t.Errorf("%d brokers are marked, want %d", n, want)
			}
		}
	})
}

func TestMissingPeerExtendsShortTimeouts(t *testing.T) {
	check(t, func(t *testing.T) {
		table := lateInGrace(1, 3*time.Second)
		for _, want := range []int{0, 0, 1} {
			elapse(table, incompleteTimeout/2)
			wantDue(t, table, k00)
			table.Observe(k00, Observation{Incomplete: true})
			if got := len(table.MarkDue([]string{k00})); got != want {
				t.Errorf("after %v, %d brokers are marked, want %d", table.clock.Now(), got, want)
			}
		}
	})
}

// TestNewLeaderUsesWhatPeersKnow promises that a new leader gives the extra minute only if no peer knows when the broker
// last sent a request.
func TestNewLeaderUsesWhatPeersKnow(t *testing.T) {
	const ago = 100 * time.Second
	for name, tc := range map[string]struct {
		seen Observation
		due  time.Duration
	}{
		"no peer knows":             {Observation{}, timeout + graceTime},
		"heard before it moved":     {Observation{Seen: true, Ago: ago}, timeout + graceTime},
		"a busy peer may know more": {Observation{Seen: true, Ago: ago, Connected: true, Watched: true, PeerBusy: true}, timeout + graceTime},
		"connected":                 {Observation{Seen: true, Ago: ago, Connected: true, Watched: true}, timeout - ago},
		"has left meanwhile":        {Observation{Seen: true, Ago: ago, Gone: true, Watched: true}, settleTime},
	} {
		t.Run(name, func(t *testing.T) {
			check(t, func(t *testing.T) {
				table := newLeader(1, timeout)
				table.Inherit(k00, tc.seen)
				elapse(table, tc.due-settleTime)
				wantDue(t, table)
				elapse(table, 2*settleTime)
				wantDue(t, table, k00)
			})
		})
	}
}

func TestFirstRequestEndsTheExtraMinute(t *testing.T) {
	check(t, func(t *testing.T) {
		table := newLeader(1, timeout)
		table.Renew([]string{k00})
		table.Inherit(k00, Observation{Seen: true, Ago: timeout, Gone: true, Watched: true}) // an older answer
		elapse(table, timeout)
		wantDue(t, table)
		elapse(table, time.Second)
		wantDue(t, table, k00)
	})
}

// TestBrokerSettlesDuringAScan promises that a broker which is reported during a slow scan does not wait a second time.
func TestBrokerSettlesDuringAScan(t *testing.T) {
	check(t, func(t *testing.T) {
		table := newLeader(2, timeout)
		wantWait := func(when string, want time.Duration) {
			t.Helper()
			if got := table.untilSettled(); got != want {
				t.Errorf("%s: the next scan follows after %v, want %v", when, got, want)
			}
		}
		elapse(table, time.Second)
		table.Disconnected([]string{k00})
		wantWait("after the first report", settleTime)
		elapse(table, settleTime)
		wantDue(t, table, k00)
		wantWait("with a broker that the scan could not remove", settleTime)
		table.Disconnected([]string{key(1)})
		elapse(table, settleTime)
		wantWait("after the scan", 0)
		wantDue(t, table, k00, key(1))
	})
}
