package controller

import (
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/elections"
	"namesrv/internal/awake"
)

// silentGroup simulates a cluster in which no peer receives heartbeats of brokers.
type silentGroup struct{ Group }

func (silentGroup) MemberIDs() []string { return nil }

// TestLastBrokerMoves covers a restart of the only up-to-date broker of a group with another IP address. The controller
// must accept it as the same broker, but not immediately: the request could come from another client, while the real
// broker restarts at its old address.
func TestLastBrokerMoves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		clock := awake.NewClock()
		go clock.Run(t.Context())
		h := NewHandlers(Config{Group: silentGroup{}, Heartbeats: NewHeartbeats(fsm.New(), clock)})
		m := elections.Member{ID: 1, Addr: "10.0.0.1:1"}
		set := &elections.Set{Name: "g", Members: []elections.Member{m}, Master: 1, InSync: []int64{1}}
		who := sender{broker: "g", id: 1, addr: "10.0.0.2:1", origin: origin{host: "10.0.0.2"}}
		time.Sleep(reserveTime - time.Second)
		if _, err := h.checkMove(t.Context(), set, m, who); err == nil {
			t.Error("another host has the place of a broker that can still return")
		}
		time.Sleep(2 * time.Second)
		if same, err := h.checkMove(t.Context(), set, m, who); err != nil || !same {
			t.Errorf("the broker cannot return (%v), or is no longer in sync", err)
		}
	})
}

// TestClaimReadsEachMemberOnce promises that a claim takes about as long as one pass over the registered brokers of its
// group. Any client can register thousands of them. The fastest of several runs counts, because the machine can be busy.
func TestClaimReadsEachMemberOnce(t *testing.T) {
	state := fsm.New().State()
	for id := range 5000 {
		addr := strings.Repeat("a", 20) + strconv.Itoa(10_000+id)
		state, _ = state.Register(&fsm.Registration{Cluster: "c", Broker: "g", Addr: addr, ID: int64(id), Host: "h"}, 1)
	}
	pass, claim := time.Hour, time.Hour
	for range 20 {
		began := time.Now()
		for range state.LivesOf(state.Broker("g")) {
		}
		pass, began = min(pass, time.Since(began)), time.Now()
		if err := checkClaim(state, "g", "h"); err != nil {
			t.Fatal(err)
		}
		claim = min(claim, time.Since(began))
	}
	if claim > 10*pass {
		t.Errorf("a claim takes %v, and a pass over the group %v", claim, pass)
	}
}
