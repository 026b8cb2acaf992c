package liveness

import (
	"context"
	"strconv"
	"sync"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/peerpb"
)

// To verify a broker is to probe it and compare the response with its registration. The leader asks for this when the
// broker's registrations reach no peer; see orphans.go.

// dledgerSize is the size of the smallest DLedger group that can replace its master.
const dledgerSize = 3

// verifyAll verifies brokers concurrently, and adds the results to the response about them.
func (s *Sessions) verifyAll(ctx context.Context, keys []string, a *peerpb.LivenessResponse) {
	var running sync.WaitGroup
	for i, key := range keys {
		running.Go(func() { s.verify(ctx, key, a.Brokers[i]) })
	}
	running.Wait()
}

func (s *Sessions) verify(ctx context.Context, key string, b *peerpb.LivenessResponse_Broker) {
	result := s.client.Probe(ctx, brokerOf(key), patientProbeTimeout)
	tables := s.tables.State()
	registered := tables.RegisteredByKey(key)
	if registered == nil {
		return
	}
	liveness, hasChanged := result.Liveness(), contradicts(result, registered)
	hidesRole := result.Outcome == brokerclient.Rejected
	if hasChanged || isReplaced(tables, registered) || hidesRole && mayBeReplaced(tables, registered) {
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
func contradicts(result brokerclient.Result, stored *fsm.RegisteredBroker) bool {
	if result.Outcome != brokerclient.Responded {
		return result.Outcome == brokerclient.OtherBroker
	}
	config := brokerclient.Settings(result.Response.Body)
	differs := func(setting, registered string) bool {
		value := config.Get(setting)
		return value != "" && value != registered
	}
	isDemoted := stored.ID == 0 && config.Get("brokerRole") == "SLAVE"
	return isDemoted || differs("brokerClusterName", stored.Cluster) || differs("brokerId", strconv.FormatInt(stored.ID, 10))
}

// isReplaced reports whether the peers have elected a successor to a master, which may not have learned of it. The
// election leaves such a master in the routes if it is the group's only registered broker.
func isReplaced(tables *fsm.State, registered *fsm.RegisteredBroker) bool {
	record, epoch := masterRecordOf(tables, registered), registered.DataVersion.StateVersion
	if registered.ID != 0 || record == nil {
		return false
	}
	hasSuccessor := record.MasterAddr() != "" && record.MasterAddr() != registered.Addr
	return hasSuccessor && epoch > 0 && epoch < int64(record.MasterEpoch)
}

// masterRecordOf returns the controller's record of a broker's group, or nil unless the peers are its controller.
func masterRecordOf(tables *fsm.State, registered *fsm.RegisteredBroker) *masters.Record {
	record := tables.MasterRecord(registered.Broker)
	if record == nil || !record.HasVerified(registered.Addr) || !tables.Settings().EnableControllerInNamesrv {
		return nil
	}
	return record
}

// mayBeReplaced reports whether a broker is a master that another controller or DLedger could have replaced without
// the tables showing it.
func mayBeReplaced(tables *fsm.State, registered *fsm.RegisteredBroker) bool {
	if registered.ID != 0 {
		return false
	}
	if record := masterRecordOf(tables, registered); record != nil {
		return record.MasterAddr() != registered.Addr
	}
	hasController := registered.DataVersion.StateVersion != 0
	group := tables.BrokerGroup(registered.Broker)
	return hasController || group == nil || len(group.Addrs) >= dledgerSize
}
