//go:build system || long

package conformance

import "fmt"

var registerCases = []scenario{
	{"regbody", together, registerBodies},
	// Known fault (apache/rocketmq#4522): a first registration with one new topic hides all other topics.
	{"guard", together, singleTopicGuard},
	{"conflict", together, stateConflict},
	{"roles", together, roleSwitch},
	// Known fault (apache/rocketmq#10438): a change with an old data version never appears.
	{"versions", together, dataVersions},
	// Known fault (apache/rocketmq#3381): a broker that changed its role gets the response that nothing has changed.
	{"query", together, versionQueries},
	{"split", together, splitRegistration},
	// Known fault (apache/rocketmq#1450): one broker name in two clusters, or a renamed cluster, mixes up the brokers.
	{"rename", together, otherNames},
}

// nullCases are scenarios that register brokers without a name. After such a registration, the Apache name server
// returns incomplete lists. Therefore, these scenarios run alone, and only the scenario that stops the server runs later.
var nullCases = []scenario{{"regfields", exclusive, registerFields}}

// registerFields sends registrations in which one header field is missing or has a wrong value. Each registration is
// for a different broker.
func registerFields(r *run) {
	n := 0
	try := func(label string, change func(q request) request) {
		n++
		b := r.master(fmt.Sprint(n, "-b")).change(func(b *broker) { b.cluster, b.addr = r.name(fmt.Sprint(n, "-c")), r.addr(n) })
		b = b.withBuiltIn()
		r.scope = r.name(fmt.Sprint(n))
		r.query(label, change(b.register()))
		r.query(label+": 901", b.group())
		r.query(label+": 106", query(clusterInfo))
		r.query(label+": 322", b.query(v(1)))
	}
	missing := func(name string) func(request) request {
		return func(q request) request { return q.without(name) }
	}
	field := func(name, value string) func(request) request {
		return func(q request) request { return q.with(name, value) }
	}
	for _, name := range []string{"brokerName", "brokerAddr", "clusterName", "brokerId", "haServerAddr", "compressed", "enableActingMaster"} {
		try("without "+name, missing(name))
	}
	for _, name := range []string{"brokerName", "brokerAddr", "clusterName", "haServerAddr"} {
		try("empty "+name, field(name, ""))
	}
	try("brokerId is no number", field("brokerId", "x"))
	try("brokerId is huge", field("brokerId", "9223372036854775807"))
	try("brokerId is beyond a long", field("brokerId", "9223372036854775808"))
	try("brokerId is -1", field("brokerId", "-1"))
	try("heartbeatTimeoutMillis is no number", field("heartbeatTimeoutMillis", "soon"))
	try("enableActingMaster is no boolean", field("enableActingMaster", "yes"))
	try("enableActingMaster in capitals", field("enableActingMaster", "TRUE"))
	try("compressed is no boolean", field("compressed", "1"))
	try("unknown fields", func(q request) request { return q.with("ReqT", "1").with("ns", "x").with("bname", "y") })
	try("no fields at all", func(q request) request { q.fields = nil; return q })
	try("a negative version", func(q request) request { return q.as(-1, false) })
	try("version 0", func(q request) request { return q.as(0, false) })
	try("version 32767, binary", func(q request) request { return q.as(32767, true) })
}

// registerBodies sends registrations with unusual or invalid JSON bodies.
func registerBodies(r *run) {
	const table = `"topicConfigTable":{"x":{"topicName":"regbody-x","perm":4},"y":{"topicName":"regbody-y","readQueueNums":"7","writeQueueNums":9,"topicSysFlag":1,"order":true,"unknown":[1,{"a":null}]}}`
	const data = `"dataVersion":{"counter":1,"timestamp":2,"stateVersion":3}`
	for i, tt := range []struct{ label, body string }{
		{"defaults of a topic", `{"topicConfigSerializeWrapper":{` + table + `,` + data + `}}`},
		{"spaces and an unknown member", ` { "x" : 1 , "topicConfigSerializeWrapper" : { ` + table + ` , ` + data + ` } , "filterServerList" : [ "f:1" ] } `},
		{"no data version", `{"topicConfigSerializeWrapper":{` + table + `}}`},
		{"an empty data version", `{"topicConfigSerializeWrapper":{` + table + `,"dataVersion":{"timestamp":0}}}`},
		{"a null data version", `{"topicConfigSerializeWrapper":{` + table + `,"dataVersion":null}}`},
		{"no table", `{"topicConfigSerializeWrapper":{` + data + `}}`},
		{"a null table", `{"topicConfigSerializeWrapper":{"topicConfigTable":null,` + data + `}}`},
		{"an empty object", `{}`},
		{"a null wrapper", `{"topicConfigSerializeWrapper":null,"filterServerList":null}`},
		{"an empty table", `{"topicConfigSerializeWrapper":{"topicConfigTable":{},` + data + `}}`},
		{"no JSON", `hello`},
		{"a list", `[]`},
		{"null", `null`},
		{"cut", `{"topicConfigSerializeWrapper":{` + table},
		{"a table that is a list", `{"topicConfigSerializeWrapper":{"topicConfigTable":[],` + data + `}}`},
		{"a type name", `{"@type":"java.lang.Thread","topicConfigSerializeWrapper":{` + table + `,` + data + `}}`},
	} {
		b := r.master(fmt.Sprint("b", i)).change(func(b *broker) { b.addr = r.addr(i) })
		r.query(tt.label, b.registerWith([]byte(tt.body)))
		r.query(tt.label+": 901", b.group())
		r.query(tt.label+": x", route("regbody-x"))
		r.query(tt.label+": y", route("regbody-y"))
		r.query(tt.label+": 322", b.query(elected(3, 1)), rawHeader)
		r.removeBroker(tt.label+": 104", b)
	}
	nameless := r.master("nameless").change(func(b *broker) { b.addr = r.addr(99) })
	noName := []byte(`{"topicConfigSerializeWrapper":{"topicConfigTable":{"regbody-n1":{"perm":4},"regbody-n2":{"perm":4}},` + data + `}}`)
	r.query("topics without names", nameless.registerWith(noName))
	r.query("topics without names: route", route("regbody-n1"))
	r.query("topics without names, from a replica", nameless.as(1, r.addr(98)).registerWith(noName))
	r.query("topics without names: 901", nameless.group())
	inner := r.master("inner").change(func(b *broker) { b.addr, b.ordinal = r.addr(100), vInner })
	r.query("bare table as from an old broker, new version", inner.change(func(b *broker) { b.ordinal = vNew }).registerWith(inner.body()))
	r.query("full body, old version", inner.registerWith(inner.change(func(b *broker) { b.ordinal = vNew }).body()))
	r.query("route afterwards", route(r.name("t1")))
}

func singleTopicGuard(r *run) {
	one, two := r.names("t1"), r.names("t1", "t2")
	b := r.master("b")
	r.query("one topic from nobody", b.having(one...).register(), rawHeader)
	r.query("106 after the refusal", query(clusterInfo))
	r.query("901 after the refusal", b.group())
	r.query("224 after the refusal", query(topicsByCluster, "cluster", b.cluster))
	r.query("304 after the refusal", query(systemTopics))
	r.query("105 after the refusal", route(r.name("t1")))
	r.query("322 after the refusal", b.query(v(1)))
	r.query("two topics", b.having(two...).register())
	r.query("one topic from a known broker", b.at(v(2)).having(r.names("t3")...).register())
	r.query("route of the one", route(r.name("t3")))
	r.query("route of the others", route(r.name("t2")))
	slave := b.as(1, r.addr(2))
	r.query("one topic from a slave", slave.having(one...).register(), rawHeader)
	r.query("901 after the slave", b.group())
	old := slave.withActing("")
	r.query("one topic from an old slave", old.having(one...).register())
	r.query("one topic from an old slave, compressed", old.having(one...).change(func(b *broker) { b.compressed = true }).register())
	other := r.master("other").change(func(b *broker) { b.addr = r.addr(3) })
	r.query("no topic from nobody", other.having().register())
	r.query("one topic after none", other.having(r.names("o1")...).register())
	r.query("106 at the end", query(clusterInfo))
	zone := b.inZone("z9").as(7, r.addr(9))
	r.query("refused with another zone", zone.having(one...).register())
	r.query("the zone after the refusal", route(r.name("t1")))
	moved := b.as(5, b.addr)
	r.query("refused with the master's address", moved.having(one...).register())
	r.query("901 after that refusal", b.group())
}

func stateConflict(r *run) {
	first := r.master("b").at(elected(2, 1)).withBuiltIn()
	second := first.as(0, r.addr(2))
	r.query("elected", first.register())
	r.query("lower state", second.at(elected(1, 9)).register(), rawHeader)
	r.query("group after a lower state", first.group())
	r.query("322 of the refused", second.query(elected(1, 9)))
	r.query("106 after a lower state", query(clusterInfo))
	r.query("lower state and another zone", second.at(elected(1, 9)).inZone("z7").register())
	r.query("zone after a lower state", route(r.name("t1")))
	r.query("lower state and acting", second.at(elected(1, 9)).withActing("true").register())
	r.query("acting after a lower state", route(r.name("t1")))
	r.query("elected again", first.register())
	r.query("equal state", second.at(elected(2, 1)).register())
	r.query("group after an equal state", first.group())
	r.query("322 of the replaced", first.query(elected(2, 1)))
	r.query("higher state", first.at(elected(3, 1)).register())
	r.query("group after a higher state", first.group())
	r.query("a slave with a lower state", first.as(1, r.addr(3)).at(elected(2, 1)).register())
	r.query("another slave of this id with a lower one", first.as(1, r.addr(4)).at(elected(1, 1)).register())
	r.query("group with a slave", first.group())
	r.query("a registered slave claims the master's place", first.as(0, r.addr(3)).at(elected(2, 2)).register())
	r.query("group after the claim", first.group())
	r.query("322 of the claiming slave", first.as(1, r.addr(3)).query(elected(2, 1)))
	r.query("same address, lower state", first.at(elected(0, 1)).register())
	r.query("322 after a lower state of its own", first.query(elected(0, 1)))
}

func roleSwitch(r *run) {
	m := r.master("b")
	s := m.as(1, r.addr(2))
	r.query("master", m.register())
	r.query("slave", s.register())
	r.query("route of both", route(r.name("t1")))
	r.query("the slave takes the master's place", s.as(0, r.addr(2)).at(elected(1, 2)).register())
	r.query("route of one", route(r.name("t1")))
	r.query("the master returns as a slave", m.as(1, r.addr(1)).at(elected(1, 2)).register())
	r.query("group switched", m.group())
	r.query("route switched", route(r.name("t1")))
	r.query("a candidate without an id", m.as(-1, r.addr(3)).at(elected(1, 2)).register())
	r.query("group with a candidate", m.group())
	r.query("route with a candidate, legacy", route(r.name("t1")).as(vGo, false))
	r.query("route with a candidate", route(r.name("t1")), rawBody)
	r.query("the candidate becomes slave 2", m.as(2, r.addr(3)).at(elected(1, 2)).register())
	r.query("group without a candidate", m.group())
	r.query("slave 2 becomes 3", m.as(3, r.addr(3)).at(elected(1, 2)).register())
	r.query("group renumbered", m.group())
	r.query("a new address for slave 3", m.as(3, r.addr(4)).at(elected(1, 2)).register())
	r.query("group readdressed", m.group())
}

func dataVersions(r *run) {
	b := r.master("b")
	wide := func(n int) topic { return topic{name: r.name("t1"), read: n, write: n, perm: 6} }
	rest := r.names("t2")[0]
	r.query("first", b.having(wide(4), rest).register())
	r.query("equal version, other numbers", b.having(wide(8), rest).register())
	r.query("route after an equal version", route(r.name("t1")))
	r.query("next version", b.at(v(2)).having(wide(8), rest).register())
	r.query("route after the next version", route(r.name("t1")))
	r.query("version before", b.at(v(1)).having(wide(4), rest).register())
	r.query("route after the version before", route(r.name("t1")))
	r.query("same counter, other time", b.at(version{Timestamp: 5, Counter: 1}).having(wide(5), rest).register())
	r.query("route after another time", route(r.name("t1")))
	r.query("other state only", b.at(version{State: 1, Timestamp: 5, Counter: 1}).having(wide(6), rest).register())
	r.query("route after another state", route(r.name("t1")))
	r.query("fewer topics", b.at(v(9)).having(wide(6)).register())
	r.query("route of what is not there any more", route(r.name("t2")))
	r.query("write permission wiped", query(wipeWrite, "brokerName", b.name))
	r.query("equal version keeps it wiped", b.at(v(9)).having(wide(6), rest).register())
	r.query("route of the wiped", route(r.name("t1")))
	r.query("deleted", query(deleteTopic, "topic", r.name("t1")))
	r.query("route of the deleted", route(r.name("t1")))
	r.query("equal version brings it back", b.at(v(9)).having(wide(6), rest).register())
	r.query("route of the returned", route(r.name("t1")))
	r.query("a changed version restores permissions", b.at(v(10)).having(wide(6), rest).register())
	r.query("route of the restored", route(r.name("t2")))
	r.query("wiped again", query(wipeWrite, "brokerName", b.name))
	r.removeBroker("leaves", b)
	r.query("equal version after leaving", b.at(v(10)).having(wide(6), rest).register())
	r.query("route after the return", route(r.name("t1")))
}

func versionQueries(r *run) {
	b := r.master("b").at(elected(7, 3)).withBuiltIn()
	r.query("of nobody", b.query(elected(7, 3)), rawHeader)
	r.query("of nobody, without a body", query(queryVersion, b.query(v(1)).pairs()...), rawHeader)
	r.query("register", b.register())
	r.query("equal", b.query(elected(7, 3)), raw)
	r.query("other counter", b.query(elected(7, 4)), raw)
	r.query("other state", b.query(elected(8, 3)))
	r.query("other time", b.query(version{State: 7, Timestamp: 1, Counter: 3}))
	r.query("without a body", query(queryVersion, b.query(v(1)).pairs()...))
	for _, name := range []string{"brokerName", "brokerId", "clusterName", "brokerAddr"} {
		r.query("without "+name, b.query(elected(7, 3)).without(name))
	}
	r.query("another id", b.query(elected(7, 3)).with("brokerId", "3"))
	r.query("another name", b.query(elected(7, 3)).with("brokerName", "other"))
	r.query("another cluster", b.query(elected(7, 3)).with("clusterName", "other"))
	for _, body := range []string{`{}`, `null`, `x`, `[]`, `{"counter":3}`, `{"counter":"3","stateVersion":7,"timestamp":1700000000000}`,
		`{"stateVersion":7,"timestamp":1700000000000,"counter":3,"more":{}}`, `{"counter":null,"stateVersion":7,"timestamp":1700000000000}`} {
		q := b.query(v(1))
		q.body = []byte(body)
		r.query("body "+body, q)
	}
	r.query("it never registers", r.master("other").change(func(b *broker) { b.addr = r.addr(7) }).query(v(1)))
	r.query("heartbeat of nobody", r.master("other").change(func(b *broker) { b.addr = r.addr(7) }).beat())
	r.query("heartbeat without an address", b.beat().without("brokerAddr"))
	r.query("heartbeat without a cluster", b.beat().without("clusterName"))
	r.query("heartbeat without a name", b.beat().without("brokerName"))
	r.query("heartbeat with ignored fields", b.beat().with("brokerId", "x").with("epoch", "y").with("heartbeatTimeoutMills", "1"))
	r.query("neither of them registers", query(clusterInfo))
}

// splitRegistration sends the topics of a broker in several registrations with the same data version. Then it changes
// single topics, each in a registration with a newer data version.
func splitRegistration(r *run) {
	b := r.master("b").at(v(5))
	r.query("part 1", b.having(r.names("a1", "a2")...).withBuiltIn().register())
	r.query("part 2", b.having(r.names("b1", "b2", "b3")...).register())
	last := b.having(r.names("c1")...)
	last.statics = []staticTopic{{r.name("c1"), 1, map[string]int{"0": 0, "1": 1}}}
	r.query("part 3", last.register())
	for _, name := range []string{"a1", "a2", "b1", "b3", "c1"} {
		r.query("route of "+name, route(r.name(name)))
	}
	r.query("an increment", b.at(v(6)).having(r.names("d1")...).register())
	r.query("route of the increment", route(r.name("d1")))
	r.query("322 after an increment", b.query(v(6)))
	changed := topic{name: r.name("a1"), read: 16, write: 16, perm: 4, sys: 2}
	r.query("a changed topic", b.at(v(7)).having(changed).register())
	r.query("route of the changed", route(r.name("a1")))
	whole := b.at(v(8)).having(append(r.names("a2", "b1", "b2", "b3", "c1", "d1"), changed)...).withBuiltIn()
	r.query("all of it, next version", whole.register())
	r.query("topics of the cluster", query(topicsByCluster, "cluster", b.cluster))
}

// otherNames registers two brokers with the same name in different RocketMQ clusters, and two brokers with the same
// address but different names.
func otherNames(r *run) {
	b := r.master("b")
	r.query("first", b.register())
	other := b.change(func(b *broker) { b.cluster = r.name("c2") })
	r.query("same name and address, another cluster", other.register())
	r.query("106 of two clusters", query(clusterInfo))
	r.query("route of two clusters", route(r.name("t1")))
	r.query("224 of the first", query(topicsByCluster, "cluster", b.cluster))
	r.query("224 of the second", query(topicsByCluster, "cluster", other.cluster))
	elsewhere := r.master("e").change(func(b *broker) { b.addr = r.addr(5) }).having(r.names("e1", "e2")...)
	r.query("another broker", elsewhere.register())
	renamed := elsewhere.change(func(b *broker) { b.name = r.name("f") })
	r.query("same address, another name", renamed.register())
	r.query("106 of two names", query(clusterInfo))
	r.query("901 of the old name", elsewhere.group())
	r.query("901 of the new name", renamed.group())
	r.query("route of two names", route(r.name("e1")))
	upper := r.master("UPPER").change(func(b *broker) { b.addr = "LOCALHOST:0" }) // nothing can listen on port 0
	r.query("a host name in capitals", upper.register())
	r.query("901 keeps it", upper.group())
}
