package nameserver

import (
	"bytes"
	"strings"
	"testing"

	"namesrv/remoting/protocol"
)

// TestLaggingReplica promises that a broker that lacks acknowledged messages does not become master by an election, a
// registration, or the removal of the other broker.
func TestLaggingReplica(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	r.brokers[0].want(protocol.Success, protocol.AlterSyncStateSet, report("1", "1"), []byte(`{"syncStateSet":[1],"syncStateSetEpoch":2}`)...)
	refuse := func(ids string) {
		t.Helper()
		got := r.brokers[1].call(protocol.CleanBrokerData, fields{"brokerName": "g", "brokerControllerIdsToClean": ids})
		if got.Code != protocol.InvalidCleanRequest || !strings.Contains(got.Remark, "namesrv controller clean") {
			t.Errorf("ids %q: %v %s", ids, got.Code, got.Remark)
		}
	}
	refuse("")
	refuse("1")
	designate := fields{"brokerName": "g", "brokerId": "2", "designateElect": "true"}
	r.brokers[1].want(protocol.ElectMasterFailed, protocol.ElectMaster, designate)
	r.brokers[0].Close()
	r.eventually("the master is dead", func() bool {
		return strings.Contains(string(r.brokers[1].want(protocol.Success, protocol.GetSyncStateData, nil, []byte(`["g"]`)...).Body), `"alive":false`)
	})
	refuse("1")
	r.brokers[1].want(protocol.ElectMasterFailed, protocol.ElectMaster, designate)
	r.brokers[1].register(broker{cluster: "c", name: "g", addr: "host:2", epoch: 9, counter: 1, topics: []string{"t", "u"}})
	if record := r.tables.State().MasterRecord("g"); record.Master != 1 {
		t.Errorf("a registration has made broker %d master", record.Master)
	}
}

// TestUncleanChoice promises that an admin can choose a broker that lacks messages if enableElectUncleanMaster is set.
func TestUncleanChoice(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	r.brokers[0].want(protocol.Success, protocol.AlterSyncStateSet, report("1", "1"), []byte(`{"syncStateSet":[1],"syncStateSetEpoch":2}`)...)
	if err := r.service.SetSettings(t.Context(), map[string]string{"enableElectUncleanMaster": "true"}); err != nil {
		t.Fatal(err)
	}
	r.lead(t)
	r.dial().want(protocol.ElectMasterFailed, protocol.ElectMaster, fields{"brokerName": "g", "brokerId": "7", "designateElect": "true"})
	r.dial().want(protocol.Success, protocol.ElectMaster, fields{"brokerName": "g", "brokerId": "2", "designateElect": "true"})
}

// TestCleanLivingBrokers promises that isCleanLivingBroker removes a running group, and that its master keeps its role when
// it joins again.
func TestCleanLivingBrokers(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	r.registerGroup()
	r.dial().want(protocol.Success, protocol.CleanBrokerData, fields{"brokerName": "g", "isCleanLivingBroker": "true", "brokerControllerIdsToClean": "2"})
	if record := r.tables.State().MasterRecord("g"); record != nil {
		t.Fatalf("the group is still there: %+v", record)
	}
	r.lead(t)
	r.brokers[0].want(protocol.Success, protocol.BrokerHeartbeat, heartbeat("1"))
	r.awaitMaster("1", "host:1")
}

// TestPlaceOfSilentMaster promises that a second broker cannot take over the id of a master that still answers requests. Its heartbeats
// can be missing after a restart of the peers, or because it uses another controller.
func TestPlaceOfSilentMaster(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	r.calls.alwaysResponds.Store(true)
	r.registerGroup()
	r.brokers[0].Close()
	r.brokers[0] = r.dial()
	r.eventually("the master counts as dead", func() bool { return strings.Contains(r.shown(), `"alive":false`) })
	r.dialFrom("127.0.0.2").want(protocol.BrokerIDInvalid, protocol.ControllerRegister, fields{"clusterName": "c", "brokerName": "g", "brokerId": "1", "brokerAddress": "127.0.0.2:1"})
}

// TestNamesInUse promises that a new broker cannot take over the name of brokers that use another controller, or none.
// The brokers themselves can still change to this controller.
func TestNamesInUse(t *testing.T) {
	t.Parallel()
	for what, epoch := range map[string]int64{"no controller": 0, "another controller": 5} {
		t.Run(what, func(t *testing.T) {
			r := newControllerRig(t, 2)
			other, own := r.dial(), r.dial()
			own.register(broker{cluster: "c", name: "b", addr: "host:1", epoch: epoch, counter: 1, topics: []string{"t", "u"}})
			claim := func(addr string) fields {
				return fields{"clusterName": "c", "brokerName": "b", "appliedBrokerId": "1", "registerCheckCode": addr + ";1"}
			}
			join := fields{"clusterName": "c", "brokerName": "b", "brokerId": "2", "brokerAddress": "host:1"}
			other.want(protocol.BrokerIDInvalid, protocol.ApplyBrokerID, claim("other:1"))
			other.want(protocol.BrokerNeedsRegistration, protocol.ControllerRegister, fields{"clusterName": "other", "brokerName": "b", "brokerId": "2", "brokerAddress": "other:1"})
			if epoch > 0 {
				own.want(protocol.BrokerIDInvalid, protocol.ApplyBrokerID, claim("host:1"))
			}
			r.dialFrom("127.0.0.2").want(protocol.Success, protocol.ControllerRegister, join)
			if record := r.tables.State().MasterRecord("b"); int64(record.MasterEpoch) != epoch && epoch > 0 {
				t.Errorf("the master was not taken over: %+v", record)
			}
		})
	}
}

// TestFirstMaster promises that the first master of a group is never a broker with a shorter log than another one. The group can
// have messages although no master is known, for example from another controller.
func TestFirstMaster(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	c := r.dial()
	for _, b := range []struct{ id, offset string }{{"1", "1000"}, {"2", "5"}} {
		c.want(protocol.Success, protocol.ApplyBrokerID, fields{"clusterName": "c", "brokerName": "b", "appliedBrokerId": b.id, "registerCheckCode": "host:" + b.id + ";1"})
		beat := heartbeat(b.id)
		beat["brokerName"], beat["maxOffset"] = "b", b.offset
		c.want(protocol.Success, protocol.BrokerHeartbeat, beat)
	}
	c.want(protocol.ElectMasterFailed, protocol.ElectMaster, fields{"clusterName": "c", "brokerName": "b", "brokerId": "2"})
	c.want(protocol.Success, protocol.ElectMaster, fields{"clusterName": "c", "brokerName": "b", "brokerId": "1"})
}

// TestElectionsDoNotWait promises that the election in one group does not wait for that in another one.
func TestElectionsDoNotWait(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	begun, done := make(chan struct{}), make(chan struct{})
	r.raft.elect = func(command []byte) {
		if bytes.Contains(command, []byte("slow")) {
			close(begun)
			<-done
		}
	}
	slow := r.start("slow", 2)
	r.lead(t)
	defer close(done)
	slow[0].Close()
	<-begun
	r.brokers[0].Close()
	r.eventually("the other group has another master", func() bool { return r.tables.State().MasterRecord("g").Master == 2 })
}

// TestNameOfAGroupWithoutMaster promises that only a registered broker can add its group to the controller, even while
// the group has no master.
func TestNameOfAGroupWithoutMaster(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	own := r.dial()
	own.register(broker{cluster: "c", name: "b", addr: "slave:1", id: 2, epoch: 5, counter: 1, topics: []string{"t", "u"}})
	join := fields{"clusterName": "c", "brokerName": "b", "brokerId": "2", "brokerAddress": "slave:1"}
	own.want(protocol.BrokerNeedsRegistration, protocol.ControllerRegister, fields{"clusterName": "c", "brokerName": "b", "brokerId": "1", "brokerAddress": "other:1"})
	own.want(protocol.Success, protocol.ControllerRegister, join)
}

// TestStoppingSlaveIsNotChosen promises that an admin cannot replace a running master by a slave that is stopping.
func TestStoppingSlaveIsNotChosen(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	r.registerGroup()
	r.brokers[1].want(protocol.Success, protocol.UnregisterBroker, broker{cluster: "c", name: "g", addr: "host:2", id: 2}.unregister())
	r.dial().want(protocol.ElectMasterFailed, protocol.ElectMaster, fields{"brokerName": "g", "brokerId": "2", "designateElect": "true"})
}

// registerGroup registers both brokers of the group "g" at the name server.
func (r *controllerRig) registerGroup() {
	r.brokers[0].send(broker{cluster: "c", name: "g", addr: "host:1", counter: 1, topics: []string{"t", "u"}}.elected(1))
	r.brokers[1].send(broker{cluster: "c", name: "g", addr: "host:2", id: 2, counter: 1, topics: []string{"t", "u"}}.elected(1))
}

// TestReplacedGroupReturns promises that the brokers of this controller get their places in the routes back, even if a client has replaced all
// registrations of their group and then claims a later election.
func TestReplacedGroupReturns(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	r.registerGroup()
	attacker := r.dialFrom("127.0.0.66")
	for _, stateVersion := range []int64{0, 1 << 62} {
		attacker.send(broker{cluster: "c", name: "g", addr: "127.0.0.66:2", id: 2, counter: 1, topics: []string{"t", "u"}}.elected(stateVersion))
		attacker.send(broker{cluster: "c", name: "g", addr: "127.0.0.66:1", counter: 1, topics: []string{"t", "u"}}.elected(stateVersion))
	}
	r.registerGroup()
	if l := r.tables.State().MasterOf("c", "g"); l == nil || l.Addr != "host:1" {
		t.Errorf("the master is %+v", l)
	}
	if r.tables.State().Registered("c", "g", "host:2") == nil {
		t.Error("the slave is missing")
	}
}
