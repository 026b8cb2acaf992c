package nameserver

import (
	"bytes"
	"strings"
	"testing"

	"namesrv/fsm"
	"namesrv/fsm/elections"
	"namesrv/remoting/protocol"
)

// TestLaggingReplica promises that a broker that lacks acknowledged messages cannot become master, whatever requests a
// client sends, and that no client can delete a live broker.
func TestLaggingReplica(t *testing.T) {
	r := newControllerRig(t, 2, trustLoopback)
	r.brokers[0].want(protocol.Success, protocol.AlterSyncStateSet, report("1", "1"), []byte(`{"syncStateSet":[1],"syncStateSetEpoch":2}`)...)
	refuse := func(ids string) {
		t.Helper()
		got := r.brokers[1].call(protocol.CleanBrokerData, fields{"brokerName": "g", "isCleanLivingBroker": "true", "brokerControllerIdsToClean": ids})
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
	for host, c := range map[string]*client{"its own": r.brokers[1], "another": r.dialFrom("127.0.0.2")} {
		c.register(broker{cluster: "c", name: "g", addr: "host:2", epoch: 9, counter: 1, topics: []string{"t", "u"}})
		if set := r.tables.State().Replicas("g"); set.Master != 1 {
			t.Errorf("a registration from %s host has made broker %d master", host, set.Master)
		}
	}
}

// TestPlaceOfRestartingBroker promises that a client that takes over the id of a restarting broker does not become
// master, and that the broker gets its id back when it has started again.
func TestPlaceOfRestartingBroker(t *testing.T) {
	r := newControllerRig(t, 2)
	r.lead(t)
	back, at := r.dial(), fields{"clusterName": "c", "brokerName": "g", "brokerId": "3", "brokerAddress": "127.0.0.1:3"}
	back.want(protocol.Success, protocol.ApplyBrokerID, fields{"clusterName": "c", "brokerName": "g", "appliedBrokerId": "3", "registerCheckCode": "127.0.0.1:3;1"})
	r.brokers[1].want(protocol.Success, protocol.ControllerRegister, at)
	r.brokers[0].want(protocol.Success, protocol.AlterSyncStateSet, report("1", "1"), []byte(`{"syncStateSet":[1,2,3],"syncStateSetEpoch":2}`)...)
	r.brokers[1].Close() // the brokers 2 and 3 share this connection, so both count as dead

	stranger, other := r.dialFrom("127.0.0.2"), fields{"clusterName": "c", "brokerName": "g", "brokerId": "3", "brokerAddress": "127.0.0.2:3"}
	r.eventually("the client has the place", func() bool { return stranger.call(protocol.ControllerRegister, other).Code == protocol.Success })
	if set := r.tables.State().Replicas("g"); set.IsInSync(3) || !set.IsInSync(2) {
		t.Errorf("in sync: %v", set.InSync)
	}
	back.want(protocol.Success, protocol.ControllerRegister, at)
	if m, _ := r.tables.State().Replicas("g").Member(3); m.Addr != "127.0.0.1:3" {
		t.Errorf("broker 3 is at %s", m.Addr)
	}
	stranger.want(protocol.BrokerIDInvalid, protocol.ControllerRegister, other)
}

// TestPlaceOfSilentMaster promises that no client can take over the id of a master that still answers requests. Its heartbeats
// can be missing after a restart of the peers, or because it uses another controller.
func TestPlaceOfSilentMaster(t *testing.T) {
	r := newControllerRig(t, 2)
	r.calls.alwaysAnswers.Store(true)
	r.registerGroup()
	r.brokers[0].Close()
	r.brokers[0] = r.dial()
	r.eventually("the master counts as dead", func() bool { return strings.Contains(r.shown(), `"alive":false`) })
	r.dialFrom("127.0.0.2").want(protocol.BrokerIDInvalid, protocol.ControllerRegister, fields{"clusterName": "c", "brokerName": "g", "brokerId": "1", "brokerAddress": "127.0.0.2:1"})
}

// TestPlaceOfLastBroker promises that no other host can take over the id of the last broker in sync while this broker
// restarts, neither with another address nor with the same one.
func TestPlaceOfLastBroker(t *testing.T) {
	r := newControllerRig(t, 2)
	r.lead(t)
	r.brokers[0].want(protocol.Success, protocol.AlterSyncStateSet, report("1", "1"), []byte(`{"syncStateSet":[1],"syncStateSetEpoch":2}`)...)
	r.brokers[0].Close()
	stranger := r.dialFrom("127.0.0.2")
	for range 10 {
		stranger.want(protocol.BrokerIDInvalid, protocol.ControllerRegister, fields{"clusterName": "c", "brokerName": "g", "brokerId": "1", "brokerAddress": "127.0.0.2:1"})
		stranger.want(protocol.Success, protocol.BrokerHeartbeat, heartbeat("1"))
	}
	stranger.want(protocol.Success, protocol.ApplyBrokerID, fields{"clusterName": "c", "brokerName": "g", "appliedBrokerId": "3", "registerCheckCode": "127.0.0.2:3;1"})
	stranger.want(protocol.InvalidMaster, protocol.AlterSyncStateSet, report("1", "1"), []byte(`{"syncStateSet":[1,3],"syncStateSetEpoch":3}`)...)
	if set := r.tables.State().Replicas("g"); set.MasterAddr() != "host:1" || len(set.InSync) != 1 {
		t.Errorf("%+v", set)
	}
}

// TestNamesInUse promises that no other host can take over the name of brokers that use another controller, or none.
// The brokers themselves can still change to this controller.
func TestNamesInUse(t *testing.T) {
	for what, epoch := range map[string]int64{"no controller": 0, "another controller": 5} {
		t.Run(what, func(t *testing.T) {
			r := newControllerRig(t, 2)
			stranger, own := r.dialFrom("127.0.0.2"), r.dial()
			own.register(broker{cluster: "c", name: "b", addr: "host:1", epoch: epoch, counter: 1, topics: []string{"t", "u"}})
			claim := fields{"clusterName": "c", "brokerName": "b", "appliedBrokerId": "1", "registerCheckCode": "host:1;1"}
			join := fields{"clusterName": "c", "brokerName": "b", "brokerId": "2", "brokerAddress": "host:1"}
			stranger.want(protocol.BrokerIDInvalid, protocol.ApplyBrokerID, claim)
			stranger.want(protocol.BrokerNeedsRegistration, protocol.ControllerRegister, join)
			stranger.want(protocol.BrokerNeedsRegistration, protocol.ControllerRegister, fields{"clusterName": "other", "brokerName": "b", "brokerId": "2", "brokerAddress": "other:1"})
			if epoch > 0 {
				own.want(protocol.BrokerIDInvalid, protocol.ApplyBrokerID, claim)
			}
			own.want(protocol.Success, protocol.ControllerRegister, join)
			if set := r.tables.State().Replicas("b"); int64(set.MasterEpoch) != epoch && epoch > 0 {
				t.Errorf("the master was not taken over: %+v", set)
			}
		})
	}
}

// TestFirstMaster promises that the first master of a group is never a broker with a shorter log than another one. The group can
// have messages although no master is known, for example from another controller.
func TestFirstMaster(t *testing.T) {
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

// TestUnregisteredCandidates promises that an election does not wait for answers of brokers that are not registered.
// Otherwise, a client could create many groups of such brokers, and delay the elections in real groups.
func TestUnregisteredCandidates(t *testing.T) {
	r := newControllerRig(t, 3)
	r.lead(t)
	r.brokers[0].Close()
	r.eventually("another master is elected", func() bool { return r.tables.State().Replicas("g").Master != 1 })
	if id := r.tables.State().Replicas("g").Master; id != 2 { // if the simulated brokers are asked, broker 3 has the longest log
		t.Errorf("broker %d is master: the brokers were asked for the length of their logs", id)
	}
}

// TestElectionsDoNotWait promises that the election in one group does not wait for that in another one. Otherwise, a
// client could delay the election in a real group by creating groups whose masters disappear shortly before.
func TestElectionsDoNotWait(t *testing.T) {
	r := newControllerRig(t, 2)
	begun, done := make(chan struct{}), make(chan struct{})
	r.group.elect = func(command []byte) {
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
	r.eventually("the other group has another master", func() bool { return r.tables.State().Replicas("g").Master == 2 })
}

// TestNameOfAGroupWithoutMaster promises that only a registered broker can add its group to the controller, even while
// the group has no master.
func TestNameOfAGroupWithoutMaster(t *testing.T) {
	r := newControllerRig(t, 2)
	own := r.dial()
	own.register(broker{cluster: "c", name: "b", addr: "slave:1", id: 2, epoch: 5, counter: 1, topics: []string{"t", "u"}})
	join := fields{"clusterName": "c", "brokerName": "b", "brokerId": "2", "brokerAddress": "slave:1"}
	r.dialFrom("127.0.0.2").want(protocol.BrokerNeedsRegistration, protocol.ControllerRegister, join)
	own.want(protocol.Success, protocol.ControllerRegister, join)
}

// TestStolenIDStaysOutOfSync promises that a client that has taken the id of a running slave does not count as in sync when the
// master reports this id.
func TestStolenIDStaysOutOfSync(t *testing.T) {
	r := newControllerRig(t, 2)
	join := func(addr string) fields {
		return fields{"clusterName": "c", "brokerName": "g", "brokerId": "3", "brokerAddress": addr}
	}
	attacker, slave := r.dialFrom("127.0.0.2"), r.dial()
	attacker.want(protocol.Success, protocol.ApplyBrokerID, fields{"clusterName": "c", "brokerName": "g", "appliedBrokerId": "3", "registerCheckCode": "127.0.0.2:3;1"})
	slave.want(protocol.Success, protocol.ControllerRegister, join("host:3"))
	attacker.want(protocol.Success, protocol.ControllerRegister, join("127.0.0.2:3")) // accepted, because the id was first claimed with this address
	r.brokers[0].register(broker{cluster: "c", name: "g", addr: "host:1", epoch: 1, counter: 1, topics: []string{"t", "u"}})
	attacker.register(broker{cluster: "c", name: "g", addr: "127.0.0.2:3", id: 9, epoch: 1, counter: 1, topics: []string{"t", "u"}})
	slave.register(broker{cluster: "c", name: "g", addr: "host:3", id: 3, epoch: 1, counter: 1, topics: []string{"t", "u"}})

	inSync := []byte(`{"syncStateSet":[1,2,3],"syncStateSetEpoch":2}`)
	r.brokers[0].want(protocol.InvalidReplicas, protocol.AlterSyncStateSet, report("1", "1"), inSync...)
	attacker.want(protocol.ElectMasterFailed, protocol.ElectMaster, fields{"brokerName": "g", "brokerId": "3", "designateElect": "true"})

	r.eventually("the slave has its id again, and is in sync", func() bool {
		slave.call(protocol.ControllerRegister, join("host:3"))
		return r.brokers[0].call(protocol.AlterSyncStateSet, report("1", "1"), inSync...).Code == protocol.Success
	})
}

// TestEarlyClaimCannotRemoveMaster promises that a client cannot remove the master of a group that uses another controller,
// even if the client has created a group with that name at this controller first.
func TestEarlyClaimCannotRemoveMaster(t *testing.T) {
	r := newControllerRig(t, 2)
	attacker, own := r.dialFrom("127.0.0.2"), r.dial()
	for name, addr := range map[string]string{"with-own-address": "127.0.0.2:1", "with-address-of-slave": "slave:2"} {
		attacker.want(protocol.Success, protocol.ApplyBrokerID, fields{"clusterName": "c", "brokerName": name, "appliedBrokerId": "1", "registerCheckCode": addr + ";1"})
		master := broker{cluster: "c", name: name, addr: "master:1", epoch: 1, counter: 1, topics: []string{"t", "u"}}
		own.register(master)
		attacker.register(broker{cluster: "c", name: name, addr: "127.0.0.2:1", id: 9, epoch: 1, counter: 1, topics: []string{"t", "u"}})
		own.register(broker{cluster: "c", name: name, addr: "slave:2", id: 2, epoch: 1, counter: 1, topics: []string{"t", "u"}})
		attacker.want(protocol.Success, protocol.ElectMaster, fields{"brokerName": name, "brokerId": "1"})
		for _, when := range []string{"after the election", "after its next registration"} {
			if l := r.tables.State().MasterOf("c", name); l == nil || l.Addr != master.addr {
				t.Errorf("%s: %s, the master is %+v", name, when, l)
			}
			own.register(master)
		}
	}
}

// TestReportAtAFreshPeer promises that no client can report brokers as in sync at a peer to which the master has not
// connected yet.
func TestReportAtAFreshPeer(t *testing.T) {
	r := newControllerRig(t, 2)
	r.dial().register(broker{cluster: "c", name: "b", addr: "host:1", epoch: 1, counter: 1, topics: []string{"t", "u"}})
	for _, change := range []elections.Change{
		elections.Join{Cluster: "c", ID: 1, Addr: "host:1", MasterEpoch: 1, FirstEpoch: 1},
		elections.Join{Cluster: "c", ID: 9, Addr: "127.0.0.2:9"},
	} {
		if _, err := r.group.Propose(t.Context(), fsm.EncodeReplicaChange("b", change)); err != nil {
			t.Fatal(err)
		}
	}
	attacker := r.dialFrom("127.0.0.2")
	attacker.register(broker{cluster: "c", name: "b", addr: "127.0.0.2:9", id: 9, epoch: 1, counter: 1, topics: []string{"t", "u"}})
	for id, addr := range map[string]string{"1": "host:1", "9": "127.0.0.2:9"} {
		beat := heartbeat(id)
		beat["brokerName"], beat["brokerAddr"] = "b", addr
		attacker.want(protocol.Success, protocol.BrokerHeartbeat, beat)
	}
	who := fields{"brokerName": "b", "masterBrokerId": "1", "masterEpoch": "1"}
	attacker.want(protocol.InvalidMaster, protocol.AlterSyncStateSet, who, []byte(`{"syncStateSet":[1,9],"syncStateSetEpoch":1}`)...)
}

// TestUnregisteredSlaveIsNotChosen promises that no client can replace a running master by a slave that is stopping.
func TestUnregisteredSlaveIsNotChosen(t *testing.T) {
	r := newControllerRig(t, 2, trustLoopback)
	r.brokers[0].register(broker{cluster: "c", name: "g", addr: "host:1", epoch: 1, counter: 1, topics: []string{"t", "u"}})
	designate := fields{"brokerName": "g", "brokerId": "2", "designateElect": "true"}
	r.dial().want(protocol.ElectMasterFailed, protocol.ElectMaster, designate)
	r.brokers[1].register(broker{cluster: "c", name: "g", addr: "host:2", id: 2, epoch: 1, counter: 1, topics: []string{"t", "u"}})
	r.dial().want(protocol.Success, protocol.ElectMaster, designate)
}

// registerGroup registers both brokers of the group "g" at the name server.
func (r *controllerRig) registerGroup() {
	r.brokers[0].send(broker{cluster: "c", name: "g", addr: "host:1", counter: 1, topics: []string{"t", "u"}}.elected(1))
	r.brokers[1].send(broker{cluster: "c", name: "g", addr: "host:2", id: 2, counter: 1, topics: []string{"t", "u"}}.elected(1))
}

// TestOnlyItsHostReplacesAMaster promises that other clients cannot take a running master out of the routes by an election,
// not even after they have made themselves the host of its registration. The conformance tests cover the master's own host.
func TestOnlyItsHostReplacesAMaster(t *testing.T) {
	r := newControllerRig(t, 2)
	r.registerGroup()
	attacker := r.dialFrom("127.0.0.66")
	for _, b := range []broker{{addr: "host:1", id: 5}, {addr: "127.0.0.66:1", id: 5}, {addr: "host:1"}} {
		b.cluster, b.name, b.topics = "c", "g", []string{"t", "u"}
		attacker.send(b.elected(1))
	}
	attacker.want(protocol.ElectMasterFailed, protocol.ElectMaster, fields{"brokerName": "g", "brokerId": "2", "designateElect": "true"})
	if _, err := r.service.Controller.Elect(t.Context(), "g", 2); err != nil {
		t.Errorf("the same election by an admin: %v", err)
	}
}

// TestReplacedGroupReturns promises that the brokers of this controller get their places in the routes back, even if a client has replaced all
// registrations of their group and then claims a later election.
func TestReplacedGroupReturns(t *testing.T) {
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
	if r.tables.State().Live("c", "g", "host:2") == nil {
		t.Error("the slave is missing")
	}
}

// TestRegisteredBrokerIsNotCleaned promises that no client can delete a registered broker from the controller, even if
// no peer has its heartbeats, as after a restart of all peers.
func TestRegisteredBrokerIsNotCleaned(t *testing.T) {
	r := newControllerRig(t, 2, trustLoopback)
	r.dial().register(broker{cluster: "c", name: "g", addr: "host:3", id: 3, epoch: 1, counter: 1, topics: []string{"t", "u"}})
	r.dial().want(protocol.Success, protocol.ApplyBrokerID, fields{"clusterName": "c", "brokerName": "g", "appliedBrokerId": "3", "registerCheckCode": "host:3;1"})
	r.dial().want(protocol.InvalidCleanRequest, protocol.CleanBrokerData, fields{"brokerName": "g", "brokerControllerIdsToClean": "3"})
}

// TestOnlyItsHostCleansABroker promises that other clients cannot delete a broker while it restarts, and then take its id.
func TestOnlyItsHostCleansABroker(t *testing.T) {
	r := newControllerRig(t, 2)
	own, other := r.dialFrom("127.0.0.3"), r.dialFrom("127.0.0.66")
	own.want(protocol.Success, protocol.ApplyBrokerID, fields{"clusterName": "c", "brokerName": "h", "appliedBrokerId": "1", "registerCheckCode": "127.0.0.3:1;1"})
	other.want(protocol.InvalidCleanRequest, protocol.CleanBrokerData, fields{"brokerName": "h"})
	other.want(protocol.InvalidCleanRequest, protocol.CleanBrokerData, fields{"brokerName": "h", "brokerControllerIdsToClean": "1"})
	own.want(protocol.Success, protocol.CleanBrokerData, fields{"brokerName": "h"})
}
