//go:build system || long

package conformance

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// controllerCases are scenarios with requests to the RocketMQ controller, which elects the masters of broker groups.
var controllerCases = []scenario{
	{"replicas", together, registerReplicas},
	{"elections", together, electMasters},
	{"syncsets", together, syncSets},
	{"masterlost", together, masterLost},
	{"controllers", together, controllerRequests},
	{"cleans", exclusive, cleanBrokers},
}

// registerReplicas sends the requests with which brokers get an ID from the controller and report their address to it.
func registerReplicas(r *run) {
	a, b := r.replica(1), r.replica(2)
	another, foreign := a, r.replica(3)
	another.Addr, foreign.Cluster = r.addr(9), r.name("c2")
	r.tell("claim 2 in an unknown group", b.Claim())
	r.tell("claim 1", a.Claim())
	r.tell("claim 1 again", a.Claim())
	r.tell("claim 1 for another broker", another.Claim())
	r.tell("claim 2", b.Claim())
	r.tell("register without a master", b.Register())
	r.join(b).close() // a real broker reports its log next, and the first election waits for that
	conn := r.join(a)
	conn.call(of(a.Elect(false)))
	r.tell("register with a live master", b.Register())
	b.Addr = r.addr(8)
	r.tell("register another address", b.Register())
	for _, id := range []string{"x", "9223372036854775808", "0", "-1"} {
		claim, register := b.Claim(), b.Register()
		claim.Fields["appliedBrokerId"], register.Fields["brokerId"] = id, id
		r.tell("register "+id, register)
		r.tell("claim "+id, claim)
	}
	r.tell("another cluster registers", foreign.Register())
	r.tell("another cluster claims 3", foreign.Claim())
	r.tell("the master registers", a.Register()) // late, because the epochs differ from here on
	conn.close()                                 // the Apache controller now increases the master epoch several times
	r.queryUntil("register without the master", of(b.Register()), func(a response) bool { return a.Fields["masterBrokerId"] == "" })
	a.Group = r.name("new")
	r.query("register in an unknown group", of(a.Register()))
}

// electMasters sends the requests with which brokers and mqadmin ask for a new master.
func electMasters(r *run) {
	a, b, unknown, foreign := r.replica(1), r.replica(2), r.replica(7), r.replica(2)
	foreign.Cluster = r.name("c2")
	r.tell("in an unknown group", a.Elect(false))
	first := r.join(a)
	second := r.join(b)
	r.tell("first master", a.Elect(false))
	first.call(of(a.Heartbeat(0, 0, 10*time.Minute))) // as with each such request
	r.tell("the master again", a.Elect(false))
	r.tell("another broker", b.Elect(false))
	r.tell("from another cluster", foreign.Elect(false))
	r.tell("choose a broker out of sync", b.Elect(true))
	r.tell("choose an unknown broker", unknown.Elect(true))
	r.tell("choose the master", a.Elect(true))
	r.tell("the second is in sync", a.InSync(1, 1, 1, 2))
	// Both brokers answer no requests. The master then counts as hung, and is replaced by a broker that still sends heartbeats.
	beaten := make(chan struct{})
	time.AfterFunc(1300*time.Millisecond, func() { second.call(of(b.Heartbeat(0, 0, 10*time.Minute))); close(beaten) })
	r.tell("choose a broker in sync", b.Elect(true))
	<-beaten
	r.tell("the old master", a.Elect(false))
	r.dialTo(cmp.Or(r.controller, r.write)).call(of(b.Heartbeat(2, 0, 10*time.Minute)))
	r.query("the master has restarted", of(b.Elect(false)))
}

// syncSets sends correct and wrong reports about which brokers of a group are in sync. The controller accepts such
// reports only from the master.
func syncSets(r *run) {
	a, b := r.replica(1), r.replica(2)
	r.tell("in an unknown group", a.InSync(1, 1, 1))
	r.join(a)
	r.join(b)
	r.queryUnrecorded(of(r.replica(3).Claim()))
	r.queryUnrecorded(of(a.Elect(false)))
	r.tell("nothing new", a.InSync(1, 1, 1))
	r.tell("not from the master", b.InSync(1, 1, 1, 2))
	r.tell("old master epoch", a.InSync(0, 1, 1, 2))
	r.tell("future master epoch", a.InSync(2, 1, 1, 2))
	r.tell("old sync epoch", a.InSync(1, 0, 1, 2))
	r.tell("unknown broker", a.InSync(1, 1, 1, 7))
	r.tell("dead broker", a.InSync(1, 1, 1, 3))
	r.tell("without the master", a.InSync(1, 1, 2))
	r.tell("nobody", a.InSync(1, 1))
	for _, body := range []string{"", "{", "{}", `{"syncStateSet":[1,"x"],"syncStateSetEpoch":1}`} {
		f := a.InSync(1, 1)
		f.Body = []byte(body)
		r.tell(fmt.Sprintf("body %q", body), f)
	}
	r.tell("two brokers", a.InSync(1, 1, 2, 1, 2))
	r.tell("repeated", a.InSync(1, 1, 1, 2))
	r.tell("one broker", a.InSync(1, 2, 1))
	r.tell("future sync epoch", a.InSync(1, 4, 1, 2))
}

// masterLost closes the connections of two masters, one after the other. The controller must not elect a broker that is
// out of sync as the new master.
func masterLost(r *run) {
	a, b := r.replica(1), r.replica(2)
	connA, connB := r.join(a), r.join(b) // a broker sends everything over one connection; when it closes, the controller regards the broker as dead
	connA.call(of(a.Elect(false)))
	connA.call(of(a.InSync(1, 1, 1, 2)))
	connA.close()
	r.queryUntil("a new master", of(a.Info()), func(a response) bool { return a.Fields["masterBrokerId"] == "2" })
	r.join(a)
	r.tell("the old master reports", a.InSync(1, 2, 1))
	connB.close()
	r.await(members(b), contains(fmt.Sprintf(`{"alive":false,"brokerAddress":%q,`, b.Addr)))
	r.query("a broker out of sync", of(a.Elect(false)))
	r.query("choose a broker out of sync", of(a.Elect(true)))
}

// controllerRequests sends requests that are not about a single broker group, such as those for the settings of the
// controller.
func controllerRequests(r *run) {
	a := r.queryUnrecorded(of(r.replica(1).Request(rocketmq.CodeControllerMetadata)))
	r.record("metadata", fmt.Sprintf("code %d, fields %q", a.Code, slices.Sorted(maps.Keys(a.Fields))))
	for _, body := range []string{"", "[]", "{"} {
		f := members(r.replica(1))
		f.Body = []byte(body)
		r.query(fmt.Sprintf("members of %q", body), of(f))
	}
	for _, code := range []int{1007, 1008} {
		r.query(fmt.Sprintf("%d, which only brokers answer", code), query(code))
	}
	for _, text := range []string{"configBlackList=x", "configStorePath=x", "rocketmqHome=x", "notifyBrokerRoleChanged=true", ""} {
		q := query(rocketmq.CodeUpdateController)
		q.body = []byte(text)
		r.query("set "+text, q)
	}
	shown := r.queryUnrecorded(query(rocketmq.CodeControllerConfig))
	r.record("settings", fmt.Sprintf("code %d, notifies %v", shown.Code, strings.Contains(string(shown.body), "notifyBrokerRoleChanged=true")))
}

// cleanBrokers removes brokers from the tables of the controller, like the command "mqadmin cleanBrokerMetadata".
func cleanBrokers(r *run) {
	replica := r.replica
	clean := func(ids, living string) *rocketmq.Frame {
		f := replica(1).Request(rocketmq.CodeCleanReplicas, "isCleanLivingBroker", living)
		if ids != "" {
			f.Fields["brokerControllerIdsToClean"] = ids
		}
		return f
	}
	r.tell("unknown group", clean("1", "false"))
	conns := []*conn{r.join(replica(1)), r.join(replica(2))}
	r.queryUnrecorded(of(replica(3).Claim()))
	r.queryUnrecorded(of(replica(1).Elect(false)))
	r.tell("all", clean("", "false"))
	r.tell("a live broker", clean("2", "false"))
	r.tell("no number", clean("3;x", "false"))
	r.tell("an unknown broker", clean("9", "false"))
	r.tell("a dead and a live broker", clean("3;2", "false"))
	r.tell("a dead broker", clean("3", "false"))
	for i, conn := range conns {
		conn.close()
		r.await(members(replica(i+1)), contains(fmt.Sprintf(`{"alive":false,"brokerAddress":%q,`, replica(i+1).Addr)))
	}
	if isStock := r.controller != ""; isStock { // it refuses until it has dismissed the dead master, a moment later
		r.await(members(replica(1)), lacks("masterBrokerId"))
	}
	r.tell("all, when they are dead", clean("", "false"))
	r.tell("a new group of this name", replica(1).Claim())
	r.tell("its first master", replica(1).Elect(false))
	r.join(replica(1))
	r.tell("a live broker, as the request demands", clean("1", "true"))
}
