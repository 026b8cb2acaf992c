//go:build system || long

package conformance

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

var lifeCases = []scenario{
	{"leave", together, leaving},
	{"closed", together, closedConnections},
	{"sharedconn", together, sharedConnection},
	{"expiry", together, expiry},
	{"beats", together, keptAlive},
	{"oneway", together, oneWay},
	{"pipeline", together, sendPipelined},
}

func leaving(r *run) {
	m := r.master("b").withActing("true").withBuiltIn()
	s := m.as(1, r.addr(2))
	look := func(label string) {
		r.query(label+": group", m.group())
		r.query(label+": route", route(r.name("t1")))
		r.query(label+": 106", query(clusterInfo))
		r.query(label+": 322", m.query(v(1)))
	}
	all := func(label string) {
		r.query(label+": master comes", m.register())
		r.query(label+": slave comes", s.register())
	}
	r.removeBroker("of nobody", m)
	all("begin")
	r.removeBrokerBy("the master under the slave's id", m.unregister().with("brokerId", "1"))
	look("the master under the slave's id")
	all("a")
	r.removeBrokerBy("the slave under the master's id", s.unregister().with("brokerId", "0"))
	look("the slave under the master's id")
	all("b")
	r.removeBrokerBy("the master under an id that none has", m.unregister().with("brokerId", "7"))
	look("an id that none has")
	all("c")
	r.removeBrokerBy("an address that none has", m.unregister().with("brokerAddr", r.addr(9)))
	look("an address that none has")
	r.removeBrokerBy("another name", m.unregister().with("brokerName", r.name("other")))
	look("another name")
	all("d")
	r.removeBrokerBy("another cluster", m.unregister().with("clusterName", r.name("other")))
	look("another cluster")
	all("e")
	r.removeBrokerBy("binary", s.unregister().as(vNew, true))
	look("binary")
	r.removeBrokerBy("an old broker", m.unregister().as(vGo, false))
	look("an old broker")
	r.removeBroker("again", m)
	all("f")
	elsewhere := r.dial()
	r.queryOn(elsewhere, "over a connection that only now registers: master", m.register())
	r.removeBrokerBy("a copy over the older connection", m.unregister())
	look("a copy over the older connection")
	r.queryOn(elsewhere, "over the newer connection", m.unregister())
	r.awaitUnregistrations()
	look("over the newer connection")
}

// batchCases are scenarios with invalid unregistrations. They run alone, because after such a request, the Apache name
// server can also lose unregistrations of other scenarios.
var batchCases = []scenario{{"leavefields", exclusive, leavingFields}}

func leavingFields(r *run) {
	n := 0
	try := func(label string, change func(q request) request) {
		n++
		b := r.master(fmt.Sprint("b", n)).change(func(b *broker) { b.addr = r.addr(n) })
		r.query(label+": 103", b.register())
		r.removeBrokerBy(label, change(b.unregister()))
		r.query(label+": 901", b.group())
	}
	for _, name := range []string{"brokerName", "brokerAddr", "clusterName", "brokerId"} {
		try("without "+name, func(q request) request { return q.without(name) })
		try("empty "+name, func(q request) request { return q.with(name, "") })
	}
	try("no fields at all", func(q request) request { q.fields = nil; return q })
	try("brokerId is no number", func(q request) request { return q.with("brokerId", "x") })
	try("unknown fields", func(q request) request { return q.with("ns", "x") })
	try("a body", func(q request) request { q.body = []byte("ignored"); return q })
}

func closedConnections(r *run) {
	b := r.master("b").withBuiltIn()
	first := r.dial()
	r.queryOn(first, "103", b.register())
	r.query("there", b.group())
	first.close()
	r.queryUntil("gone with its connection", b.group(), lacks(b.addr))
	r.query("its route", route(r.name("t1")))

	second, third := r.dial(), r.dial()
	r.queryOn(second, "103 over a second connection", b.register())
	r.queryOn(third, "103 over a third", b.register())
	marker := r.master("marker").change(func(b *broker) { b.addr = r.addr(2) })
	second.close()
	r.closedBefore(marker)
	r.query("still there when the older connection closed", b.group())
	r.queryOn(third, "a heartbeat over the newer", b.beat())
	third.close()
	r.queryUntil("gone with the newer connection", b.group(), lacks(b.addr))

	fourth, other := r.dial(), r.dial()
	r.queryOn(fourth, "103 over a fourth", b.register())
	r.queryOn(other, "heartbeat over another connection", b.beat())
	r.queryOn(other, "question over another connection", b.query(v(1)))
	fourth.close()
	r.closedBefore(marker)
	r.query("only the connection with heartbeats is open", b.group())
	other.close()
	r.queryUntil("gone with both connections", b.group(), lacks(b.addr))

	fifth := r.dial()
	slave := b.as(1, r.addr(3)).withActing("true")
	r.query("a slave that stays", slave.register())
	r.queryOn(fifth, "a master", b.withActing("true").register())
	fifth.close()
	r.queryUntil("the slave is left", b.group(), lacks(`"`+b.addr))
	r.query("its route without writing", route(r.name("t1")))
}

// closedBefore waits until the server has processed the end of all connections that were closed before the call. For
// this, it registers an extra broker over a new connection, closes that connection, and waits until the server has
// removed the broker.
func (r *run) closedBefore(marker broker) {
	c := r.dial()
	c.call(marker.register())
	c.close()
	r.queryUntil("a later connection is noticed", marker.group(), lacks(marker.addr))
}

// sharedConnection registers two brokers over one connection, like a RocketMQ broker container, and closes the
// connection.
func sharedConnection(r *run) {
	one, two := r.master("one"), r.master("two").change(func(b *broker) { b.addr = r.addr(2) })
	c := r.dial()
	r.queryOn(c, "one", one.register())
	r.queryOn(c, "two", two.register())
	c.close()
	r.queryUntil("one of them goes", query(clusterInfo), func(a response) bool { return !lacks(one.addr)(a) != !lacks(two.addr)(a) || lacks(one.addr)(a) })
	r.closedBefore(r.master("marker").change(func(b *broker) { b.addr = r.addr(3) }))
	left := 0
	for _, b := range []broker{one, two} {
		if contains(b.addr)(r.queryUnrecorded(b.group())) {
			left++
		}
	}
	r.record("brokers left", fmt.Sprint(left, " of 2"))
}

func expiry(r *run) {
	short := r.master("short").change(func(b *broker) { b.timeoutMS = 1000 })
	long := r.master("long").change(func(b *broker) { b.timeoutMS, b.addr = 60_000, r.addr(2) })
	plain := r.master("plain").change(func(b *broker) { b.addr = r.addr(3) })
	for _, b := range []broker{short, long, plain} {
		r.queryOn(r.dial(), "103 of "+b.name, b.register())
	}
	slave := long.as(1, r.addr(4)).change(func(b *broker) { b.timeoutMS = 1000 })
	r.queryOn(r.dial(), "103 of a slave", slave.register())
	r.query("all there", route(r.name("t1")))
	r.queryUntil("the silent one goes", short.group(), lacks(short.addr))
	r.queryUntil("the silent slave goes", long.group(), lacks(slave.addr))
	r.query("route afterwards", route(r.name("t1")))
	r.query("322 of the one that went", short.query(v(1)))
	r.query("heartbeat of the one that went", short.beat())
	r.query("106 afterwards", query(clusterInfo))
	r.queryOn(r.dial(), "it comes back", short.register())
	r.query("route with it", route(r.name("t1")))
}

// keptAlive compares which requests keep a broker registered: heartbeats, version queries or registrations. Each of
// three brokers repeats one kind of request, until the server has removed a fourth broker that sends nothing.
func keptAlive(r *run) {
	silent := r.master("silent").change(func(b *broker) { b.timeoutMS = 2000 })
	alive := map[string]broker{}
	for i, name := range []string{"beat", "question", "register"} {
		alive[name] = silent.change(func(b *broker) { b.name, b.addr = r.name(name), r.addr(10+i) })
		r.queryOn(r.dial(), "103 of "+name, alive[name].register())
	}
	r.queryOn(r.dial(), "103 of the silent", silent.register())
	r.queryUntil("the silent goes", silent.group(), func(a response) bool {
		r.queryUnrecorded(alive["beat"].beat())
		r.queryUnrecorded(alive["question"].query(v(3)))
		r.queryUnrecorded(alive["register"].register())
		return lacks(silent.addr)(a)
	})
	for _, name := range []string{"beat", "question", "register"} {
		r.query("still there: "+name, alive[name].group())
	}
	again := silent.change(func(b *broker) { b.timeoutMS = 0 })
	r.query("back without a time-out of its own", again.register())
	r.query("there", again.group())
}

func oneWay(r *run) {
	b := r.master("b")
	silently := func(q request) request { q.flag = flagOneWay; return q }
	c, d := r.dial(), r.dialTo(r.read)
	send := func(on *conn, label string, q request) {
		if _, err := on.send(silently(q)); err != nil {
			r.record(label, "closed")
		}
	}
	send(c, "put", put(r.name("ns"), "k", "v"))
	r.queryUntil("put one-way", get(r.name("ns"), "k"), hasCode(success))
	send(c, "register", b.register())
	r.queryUntil("registered one-way", b.group(), contains(b.addr))
	send(c, "beat", b.beat())
	send(d, "query", b.query(v(1)))
	for _, q := range []request{query(9999), route(r.name("t1")), route("none"), query(clusterInfo), get("none", "none"), query(getConfig)} {
		send(d, fmt.Sprint("code ", q.code), q)
	}
	send(c, "broken", b.registerWith([]byte("no JSON")))
	send(c, "without fields", query(registerBroker))
	send(c, "wipe", query(wipeWrite, "brokerName", b.name))
	r.queryUntil("wiped one-way", route(r.name("t1")), contains(`"perm":4`))
	r.queryOn(c, "the only answer on the first connection", get("none", "none"), rawHeader)
	r.queryOn(d, "the only answer on the second", get("none", "none"), rawHeader)
	unmatched := silently(query(getConfig))
	unmatched.flag = flagResponse
	_, _ = c.send(unmatched)
	unmatched.flag = flagResponse | flagOneWay
	_, _ = c.send(unmatched)
	r.queryOn(c, "after an answer that nobody waits for", get("none", "none"))
	send(c, "unregister", b.unregister())
	r.queryUntil("unregistered one-way", b.group(), lacks(b.addr))
	r.record("first connection then", c.read(quietTime).end)
	r.record("second connection then", d.read(quietTime).end)
}

// quietTime is how long a scenario waits before it concludes that the server sends nothing more on a connection.
const quietTime = 200 * time.Millisecond

// sendPipelined sends many requests on one connection before it reads the first response.
func sendPipelined(r *run) {
	b := r.master("b").withBuiltIn()
	r.query("103", b.register())
	c := r.dialTo(r.read)
	r.queryOn(c, "question over another connection", b.query(v(1))) // a broker queries first, and then sends its table
	r.queryOn(c, "103 on the pipelined connection", b.register())
	var raw []byte
	queried := map[int32]request{}
	for i := range 60 {
		q := []request{route(r.name("t1")), route("none"), b.group(), get("none", "none"), query(9999), b.query(v(1))}[i%6].as(vNew, i%2 == 1)
		q.opaque = int32(1000 - 7*i) // also test negative request numbers
		queried[q.opaque] = q
		raw = append(raw, q.encode()...)
	}
	if err := c.write(raw); err != nil {
		r.record("write", "closed")
	}
	var lines []line
	for range queried {
		a := c.read(responseLimit)
		lines = append(lines, line{label: fmt.Sprint("answer to ", a.Opaque), text: r.text(queried[a.Opaque], a)})
	}
	slices.SortFunc(lines, func(a, b line) int { return strings.Compare(a.label, b.label) })
	r.lines = append(r.lines, lines...)
}
