package nameserver

import (
	"fmt"
	"runtime"
	"sync"
	"testing"

	"namesrv/fsm"
)

// TestRenewalDoesNotCompareAllBrokers promises that a leader renews the deadline of one broker without looking at all
// others, although the tables have changed. Otherwise, thousands of fake brokers would slow down each registration.
func TestRenewalDoesNotCompareAllBrokers(t *testing.T) {
	const brokers, workers, renewals, most = 4000, 50, 20, 20_000
	r := newLedRig(t)
	node, first := r.lead.Node, broker{cluster: "c", name: "b0", addr: "host0:10911"}
	register := func(i int) {
		reg := fsm.Registration{Cluster: "c", Broker: fmt.Sprint("b", i), Addr: fmt.Sprint("host", i, ":10911"), HasTable: true}
		if _, err := node.Propose(t.Context(), fsm.RegisterBroker(&reg).Encode(fsm.Level)); err != nil {
			t.Error(err)
		}
	}
	var registering sync.WaitGroup
	for worker := range workers {
		registering.Go(func() {
			for i := worker; i < brokers; i += workers {
				register(i)
			}
		})
	}
	registering.Wait()
	var before, after runtime.MemStats
	allocated := uint64(0)
	for i := range renewals {
		register(brokers + i)
		runtime.ReadMemStats(&before)
		if refused := r.leading.Renew([]string{first.key()}); len(refused) > 0 {
			t.Fatal("the leader does not know the broker")
		}
		runtime.ReadMemStats(&after)
		allocated += after.TotalAlloc - before.TotalAlloc
	}
	if allocated/renewals > most {
		t.Errorf("a renewal allocates %d bytes beside %d brokers, want at most %d", allocated/renewals, brokers, most)
	}
}
