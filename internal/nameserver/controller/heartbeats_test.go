package controller

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/util/pauseclock"
	"namesrv/remoting"
)

// TestConnectionsOfABroker promises that the end of a connection counts only if the broker was using it. Each step names
// an event and a connection: h is a heartbeat, r another request, c a close, a a close with an unanswered request. The step
// u is an unregistration, and w lets four seconds pass.
func TestConnectionsOfABroker(t *testing.T) {
	for _, tc := range []struct {
		name, steps string
		alive       bool
	}{
		{"killed", "h1 c1", false},
		{"killed before its first heartbeat", "r1 c1", false},
		{"old connection closes late", "h1 h2 c1 w", true},
		{"old connection closes after a late heartbeat", "h1 h2 h1 c1 h2 w", true},
		{"killed while old connections stay open", "h1 h2 h3 c3", false},
		{"request over a short connection", "h1 r2 c2 w", true},
		{"killed after a request over another connection", "h1 r2 c1", false},
		{"one of two used connections closes", "h1 h2 h1 c1", true},
		{"killed with two used connections", "h1 h2 h1 c1 c2", false},
		{"killed with two used connections, older one first", "h1 h2 h1 c2 c1", false},
		{"gives up a request", "h1 a1", true},
		{"gives up a request, and stays away", "h1 a1 w", false},
		{"stops", "h1 u h1 w h1", false},
		{"restarts", "h1 u r2 c1 w", true},
		{"unregistered by mistake", "h1 u w w w h1", true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := newTestHeartbeats(t)
				for step := range strings.FieldsSeq(tc.steps) {
					h.play(step)
				}
				if got := h.isAlive("g", 1); got != tc.alive {
					t.Errorf("after %s, alive is %t", tc.steps, got)
				}
			})
		})
	}
}

// newTestHeartbeats returns the heartbeats of a peer that knows broker 1 of the group "g".
func newTestHeartbeats(t *testing.T) *Heartbeats {
	claim, err := fsm.Decode(fsm.ChangeMasterRecord("g", masters.Claim{Cluster: "c", Member: masters.GroupMember{ID: 1, Addr: "host:1"}}).Encode(fsm.Level))
	if err != nil {
		t.Fatal(err)
	}
	tables, clock := fsm.New(), pauseclock.NewClock()
	tables.Apply(1, 0, claim)
	go clock.Run(t.Context())
	return NewHeartbeats(tables, clock)
}

// openConn is an open connection with the given id.
type openConn uint64

func (c openConn) ID() uint64 { return uint64(c) }
func (openConn) IsOpen() bool { return true }

func (h *Heartbeats) play(step string) {
	conn, pause := uint64(step[len(step)-1]), time.Millisecond
	switch step[0] {
	case 'h':
		h.alive(openConn(conn), memberKey{"g", 1}, &defaultSign)
	case 'r':
		h.alive(openConn(conn), memberKey{"g", 1}, nil)
	case 'c':
		h.Disconnected(conn, remoting.Closed)
	case 'a':
		h.Disconnected(conn, remoting.Abandoned)
	case 'u':
		h.Unregistered("g", "host:1")
	case 'w':
		pause = 4 * time.Second
	}
	time.Sleep(pause) // advances the simulated clock
}

// TestPeerWithoutHeartbeatHidesNoEpoch covers a peer that knows a broker only from its request for a master.
func TestPeerWithoutHeartbeatHidesNoEpoch(t *testing.T) {
	known := map[int64]BrokerStatus{}
	for _, epoch := range []int32{0, 40, 0} {
		combine(known, &peerpb.GroupResponse_Group{Members: []*peerpb.GroupResponse_Member{{Id: 1, Alive: true, Epoch: epoch}}})
	}
	if known[1].End.Epoch != 40 {
		t.Errorf("%+v", known[1])
	}
}

// TestStartingBrokerKeepsItsLastLogEnd covers a broker whose request has reached a peer that never got its heartbeats.
// Its last report still shows its epoch, but elections must wait for the next one.
func TestStartingBrokerKeepsItsLastLogEnd(t *testing.T) {
	requested, lastSeen := BrokerStatus{Alive: true}, down(90).BrokerStatus
	for _, both := range []BrokerStatus{requested.with(lastSeen), lastSeen.with(requested)} {
		if !both.Alive || both.End != lastSeen.End || both.HasEnd {
			t.Errorf("got %+v", both)
		}
	}
}

// TestFirstHeartbeatIsAwaited covers a starting broker whose request for a master overtakes its first heartbeat.
func TestFirstHeartbeatIsAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, m := newTestHeartbeats(t), memberKey{"g", 1}
		waited := func() time.Duration {
			began := time.Now()
			h.awaitHeartbeat(t.Context(), h.tables.State().MasterRecord(m.broker), m.id, false)
			return time.Since(began)
		}
		h.play("r1")
		if took := waited(); took != heartbeatWait {
			t.Errorf("waited %v for a heartbeat that never comes", took)
		}
		time.AfterFunc(time.Millisecond, func() { h.alive(openConn(1), m, &defaultSign) })
		if first, second := waited(), waited(); first != heartbeatPoll || second != 0 {
			t.Errorf("waited %v for a heartbeat after 1 ms, and then %v", first, second)
		}
	})
}

// TestStoppingSlaveIsNoCandidate covers a group whose brokers are stopped together. If the slave became master just before
// its end, the former master could not return alone.
func TestStoppingSlaveIsNoCandidate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, known := newTestHeartbeats(t), map[int64]BrokerStatus{}
		query := &peerpb.GroupQuery{Brokers: []string{"g"}}
		h.play("h1")
		unaware := h.Respond(query).Groups[0] // a peer that has not got the unregistration yet
		h.play("u")
		combine(known, h.Respond(query).Groups[0])
		combine(known, unaware)
		if list := alive(h.tables.State().MasterRecord("g").Members, known); !known[1].Alive || len(list) > 0 {
			t.Errorf("status %+v, candidates %v; want a live broker that is no candidate", known[1], list)
		}
	})
}
