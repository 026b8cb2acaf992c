package controller

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"namesrv/fsm"
)

// TestClaimReadsEachMemberOnce promises that a claim takes about as long as one pass over the registered brokers of its
// group. The fastest of several runs counts, because the machine can be busy.
func TestClaimReadsEachMemberOnce(t *testing.T) {
	state := fsm.New().State()
	for id := range 5000 {
		addr := strings.Repeat("a", 20) + strconv.Itoa(10_000+id)
		state, _ = state.Register(&fsm.Registration{Cluster: "c", Broker: "g", Addr: addr, ID: int64(id + 1)}, 1)
	}
	pass, claim := time.Hour, time.Hour
	for range 20 {
		began := time.Now()
		for range state.RegisteredBrokersOf(state.BrokerGroup("g")) {
		}
		pass, began = min(pass, time.Since(began)), time.Now()
		if err := checkClaim(state, "g", "h:1"); err != nil {
			t.Fatal(err)
		}
		claim = min(claim, time.Since(began))
	}
	if claim > 10*pass {
		t.Errorf("a claim takes %v, and a pass over the group %v", claim, pass)
	}
}
