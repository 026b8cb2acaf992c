package nameserver

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

// The tests in this file cover networks in which the source of a request says nothing about its sender.

// awaitMaster waits until the given broker is the elected master of the group "g". It fails if this takes as long as one of
// the controller's timeouts.
func (r *controllerRig) awaitMaster(id, addr string) {
	r.t.Helper()
	began := time.Now()
	r.eventually(addr+" is master", func() bool {
		record := r.tables.State().MasterRecord("g")
		return record != nil && fmt.Sprint(record.Master) == id && record.MasterAddr() == addr
	})
	if took := time.Since(began); took >= 8*time.Second { // below the timeout of heartbeats, so that waiting for it does not pass
		r.t.Errorf("%s became master after %v", addr, took)
	}
}

// restart lets a broker of the group "g" start with an address, and connect from the given IP address.
func (r *controllerRig) restart(id, addr, from string) *client {
	r.t.Helper()
	c, beat := r.dialFrom(from), heartbeat(id)
	beat["brokerAddr"], beat["brokerAddress"] = addr, addr
	c.want(protocol.Success, protocol.ControllerRegister, beat)
	c.want(protocol.Success, protocol.BrokerHeartbeat, beat)
	return c
}

// killAll closes the connections of all brokers, and waits until the controller has noticed it.
func (r *controllerRig) killAll() {
	for _, c := range r.brokers {
		c.Close()
	}
	r.brokers = []*client{r.dial()} // for shown
	r.eventually("all brokers are dead", func() bool { return !strings.Contains(r.shown(), `"alive":true`) })
}

func TestToolsOnAnotherMachine(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	r.registerGroup()
	r.lead(t)
	admin := r.dialFrom("127.0.0.9")
	admin.want(protocol.Success, protocol.ElectMaster, fields{"brokerName": "g", "brokerId": "2", "designateElect": "true"})
	if l := r.tables.State().MasterOf("c", "g"); l == nil || l.Addr != "host:2" {
		t.Errorf("the master in the routes is %+v", l)
	}
	r.killAll()
	admin.want(protocol.Success, protocol.CleanBrokerData, fields{"brokerName": "g", "brokerControllerIdsToClean": "1"})
}

// TestGroupReturnsWithNewAddresses promises that the first broker that returns is master at once, and that a new address
// costs no broker its place in the sync state set.
func TestGroupReturnsWithNewAddresses(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ first, firstAddr, second, secondAddr string }{
		"master first": {"1", "127.0.0.11:1", "2", "127.0.0.12:2"},
		"slave first":  {"2", "127.0.0.12:2", "1", "127.0.0.11:1"},
		"host names":   {"2", "host:2", "1", "host:1"},
		"swapped":      {"2", "host:1", "1", "host:2"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newControllerRig(t, 2)
			r.registerGroup()
			r.killAll()
			r.calls.alwaysResponds.Store(name == "swapped") // the slave answers at the old address of the master
			r.restart(tc.first, tc.firstAddr, "127.0.0.11")
			if record := r.tables.State().MasterRecord("g"); !slices.Equal(record.InSync, []int64{1, 2}) {
				t.Errorf("in sync: %v", record.InSync)
			}
			r.lead(t)
			r.awaitMaster(tc.first, tc.firstAddr)
			r.restart(tc.second, tc.secondAddr, "127.0.0.12")
			if shown := r.shown(); strings.Contains(shown, `"alive":false`) {
				t.Errorf("a broker counts as dead: %s", shown)
			}
		})
	}
}

// TestHeartbeatsFromChangingSources covers a Kubernetes Service or NAT that gives each connection another source, and leaves
// old connections open.
func TestHeartbeatsFromChangingSources(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	r.registerGroup()
	r.lead(t)
	var master *client
	for i := range 3 {
		master = r.dialFrom(fmt.Sprint("127.0.1.", i+1))
		master.want(protocol.Success, protocol.BrokerHeartbeat, heartbeat("1"))
		r.dialFrom(fmt.Sprint("127.0.2.", i+1)).want(protocol.Success, protocol.BrokerHeartbeat, heartbeat("2"))
	}
	r.brokers[1].Close()
	reporter := r.dialFrom("127.0.3.1")
	reporter.want(protocol.Success, protocol.AlterSyncStateSet, report("1", "1"), []byte(`{"syncStateSet":[1],"syncStateSetEpoch":2}`)...)
	reporter.want(protocol.Success, protocol.AlterSyncStateSet, report("1", "1"), []byte(`{"syncStateSet":[1,2],"syncStateSetEpoch":3}`)...)
	master.Close()
	r.awaitMaster("2", "host:2")
	r.eventually("the new master has its notice", func() bool { return slices.Contains(r.calls.sent(), "host:2 host:2") })
}

// TestMasterStopsFromAnotherSource covers a master whose heartbeats have another source than its requests to the name server.
func TestMasterStopsFromAnotherSource(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	r.lead(t)
	c, b := r.dialFrom("127.0.0.2"), broker{cluster: "c", name: "g", addr: "host:1", epoch: 1, counter: 1, topics: []string{"t", "u"}}
	c.register(b)
	c.want(protocol.Success, protocol.UnregisterBroker, b.unregister())
	r.awaitMaster("2", "host:2")
}

// TestEpochFromAnotherController promises that a master gets a higher epoch than any in the logs of its group, whether a
// broker asks for the election or the leader begins it.
func TestEpochFromAnotherController(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	c, beat := r.dial(), heartbeat("1")
	beat["brokerName"], beat["epoch"] = "b", "40"
	c.want(protocol.Success, protocol.ApplyBrokerID, fields{"clusterName": "c", "brokerName": "b", "appliedBrokerId": "1", "registerCheckCode": "host:1;1"})
	c.want(protocol.Success, protocol.BrokerHeartbeat, beat)
	if got := c.want(protocol.Success, protocol.ElectMaster, fields{"brokerName": "b", "brokerId": "1"}).ExtFields["masterEpoch"]; got != "41" {
		t.Errorf("the first master has epoch %s", got)
	}

	beat = heartbeat("2")
	beat["epoch"] = "50"
	r.brokers[1].want(protocol.Success, protocol.BrokerHeartbeat, beat)
	r.lead(t)
	r.brokers[0].Close()
	r.awaitMaster("2", "host:2")
	if got := r.tables.State().MasterRecord("g").MasterEpoch; got != 51 {
		t.Errorf("the next master has epoch %d", got)
	}
}

// TestPendingMemberIsVerified covers a member that an earlier release has left pending, because it has seen the broker under
// two addresses. Elections change the routes only for verified members.
func TestPendingMemberIsVerified(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	if _, err := r.raft.Propose(t.Context(), fsm.ChangeMasterRecord("g", masters.Join{Cluster: "c", ID: 3, Addr: "host:3", Host: "10.0.0.3"}).Encode(fsm.Level)); err != nil {
		t.Fatal(err)
	}
	r.lead(t)
	r.dial().want(protocol.Success, protocol.BrokerHeartbeat, heartbeat("3"))
	r.eventually("broker 3 is verified", func() bool { return r.tables.State().MasterRecord("g").HasVerified("host:3") })
}
