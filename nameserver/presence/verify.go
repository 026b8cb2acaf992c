package presence

import (
	"context"
	"strconv"
	"sync"

	"namesrv/fsm"
	"namesrv/fsm/elections"
	"namesrv/nameserver/brokerclient"
	"namesrv/nameserver/peerpb"
)

// To verify a broker is to probe it and compare the response with its registration. The leader asks for this when the
// broker's registrations reach no peer; see orphans.go.

// dledgerSize is the size of the smallest DLedger group that can replace its master.
const dledgerSize = 3

// verifyAll verifies brokers concurrently, and adds the results to the answer about them.
func (s *Sessions) verifyAll(ctx context.Context, keys []string, a *peerpb.Answer) {
	var running sync.WaitGroup
	for i, key := range keys {
		running.Go(func() { s.verify(ctx, key, a.Brokers[i]) })
	}
	running.Wait()
}

func (s *Sessions) verify(ctx context.Context, key string, b *peerpb.Answer_Broker) {
	result := s.client.Probe(ctx, brokerOf(key), patientProbeTimeout)
	tables := s.tables.State()
	live := tables.LiveByKey(key)
	if live == nil {
		return
	}
	liveness, hasChanged := result.Liveness(), contradicts(result, live)
	hidesRole := result.Outcome == brokerclient.Rejected
	if hasChanged || isReplaced(tables, live) || hidesRole && mayBeReplaced(tables, live) {
		liveness = brokerclient.Absent
	}
	setProbeResult(b, liveness)

	s.mu.Lock()
	defer s.mu.Unlock()
	_, wasVerified := s.verified[key]
	b.ProvenGone = hasChanged && wasVerified // behind NAT, the address may always have led this peer to another broker
	if liveness == brokerclient.Alive {
		s.verified[key] = s.clock.Now()
	}
}

// contradicts reports whether the response to a probe identifies another broker, cluster or role than the registered one.
func contradicts(result brokerclient.Result, live *fsm.Live) bool {
	if result.Outcome != brokerclient.Answered {
		return result.Outcome == brokerclient.OtherBroker
	}
	config := brokerclient.Settings(result.Response.Body)
	differs := func(setting, registered string) bool {
		value := config.Get(setting)
		return value != "" && value != registered
	}
	isDemoted := live.ID == 0 && config.Get("brokerRole") == "SLAVE"
	return isDemoted || differs("brokerClusterName", live.Cluster) || differs("brokerId", strconv.FormatInt(live.ID, 10))
}

// isReplaced reports whether the peers have elected a successor to a master, which may not have learned of it. The
// election leaves such a master in the routes if it is the group's only registered broker.
func isReplaced(tables *fsm.State, live *fsm.Live) bool {
	set, epoch := electionGroupOf(tables, live), live.DataVersion.StateVersion
	if live.ID != 0 || set == nil {
		return false
	}
	hasSuccessor := set.MasterAddr() != "" && set.MasterAddr() != live.Addr
	return hasSuccessor && epoch > 0 && epoch < int64(set.MasterEpoch)
}

// electionGroupOf returns the controller's record of a broker's group, or nil unless the peers are its controller.
func electionGroupOf(tables *fsm.State, live *fsm.Live) *elections.Set {
	set := tables.ElectionGroup(live.Broker)
	if set == nil || !set.HasVerified(live.Addr) || !tables.Options().EnableControllerInNamesrv {
		return nil
	}
	return set
}

// mayBeReplaced reports whether a broker is a master that another controller or DLedger could have replaced without
// the tables showing it.
func mayBeReplaced(tables *fsm.State, live *fsm.Live) bool {
	if live.ID != 0 {
		return false
	}
	if set := electionGroupOf(tables, live); set != nil {
		return set.MasterAddr() != live.Addr
	}
	hasController := live.DataVersion.StateVersion != 0
	group := tables.Broker(live.Broker)
	return hasController || group == nil || len(group.Addrs) >= dledgerSize
}
