//go:build system || long

package conformance

var groupCases = []scenario{
	// Known fault (apache/rocketmq#3003, apache/rocketmq#9879): without a master, consumers lose their routes and
	// slaves do not find the new master.
	{"slaves", together, slaves},
	{"primeabsent", together, func(r *run) { primeSlave(r, "") }},
	{"primefalse", together, func(r *run) { primeSlave(r, "false") }},
	{"primetrue", together, func(r *run) { primeSlave(r, "true") }},
	// Known fault (apache/rocketmq#7626): topics become read-only when a member without an id joins.
	{"candidate", together, candidate},
	{"zones", together, zones},
	{"acting", exclusive, actingMaster},
}

func slaves(r *run) {
	m := r.master("b")
	for _, acting := range []string{"", "false", "true"} {
		s := m.as(2, r.addr(2)).withActing(acting)
		label := func(text string) string { return "acting " + acting + ": " + text }
		r.query(label("slave without a master"), s.register(), rawHeader)
		r.query(label("group of a slave"), s.group())
		r.query(label("route of a slave"), route(r.name("t1")))
		r.query(label("master"), m.register(), rawHeader)
		r.query(label("slave with a master"), s.register())
		r.query(label("slave of another cluster name"), s.change(func(b *broker) { b.cluster = r.name("other") }).register())
		r.query(label("slave again"), s.register())
		r.query(label("slave with more topics"), s.at(v(2)).having(r.names("t1", "t2", "slaves")...).register())
		r.query(label("route of what only the slave has"), route(r.name("slaves")))
		r.removeBroker(label("master leaves"), m)
		r.query(label("slave after that"), s.register())
		r.query(label("slave after that, next version"), s.at(v(3)).having(r.names("t1", "late")...).register())
		r.query(label("route after that"), route(r.name("t1")))
		r.query(label("route of a late topic"), route(r.name("late")))
		r.removeBroker(label("slave leaves"), s)
		r.removeBroker(label("the slave of another name leaves"), s.change(func(b *broker) { b.cluster = r.name("other") }))
		r.query(label("group at the end"), s.group())
		r.query(label("106 at the end"), query(clusterInfo))
		r.query(label("route at the end"), route(r.name("t1")))
	}
}

// primeSlave compares the routes of a broker group while its master and slaves register and unregister. In particular,
// it compares whether the routes allow writing. The second argument is the value of the header field
// enableActingMaster, with which a broker allows the slave with the lowest ID to act as master.
func primeSlave(r *run, acting string) {
	m := r.master("b").withActing(acting)
	s1, s2 := m.as(1, r.addr(2)), m.as(2, r.addr(3))
	look := func(label string) {
		r.query(label+": t1", route(r.name("t1")))
		r.query(label+": t2", route(r.name("t2")))
		r.query(label+": group", m.group())
	}
	m.topics[0].perm = 7
	r.query("slave 2 first", s2.register())
	look("slave 2 alone")
	r.query("slave 1", s1.register())
	r.query("slave 1, next version", s1.at(v(2)).register())
	look("two slaves")
	r.query("master", m.register())
	look("master there")
	r.query("slave 1 again", s1.register())
	r.query("slave 2, next version", s2.at(v(2)).register())
	look("all there")
	r.removeBroker("master leaves", m)
	look("master gone")
	r.query("slave 1 with the master's version", s1.at(v(1)).register())
	look("slave 1 renewed")
	r.query("slave 1 without the flag", s1.at(v(3)).withActing("").register())
	look("slave 1 as an old broker")
	r.query("master back, same version", m.register())
	look("master back")
	r.removeBroker("slave 1 leaves", s1)
	r.removeBroker("master leaves again", m)
	look("slave 2 left")
	r.removeBroker("slave 2 leaves", s2)
	look("nobody")
}

func candidate(r *run) {
	m := r.master("b").at(elected(1, 1)).withActing("true")
	c := m.as(-1, r.addr(2))
	r.query("candidate", c.register())
	r.query("route of a candidate", route(r.name("t1")))
	r.query("master", m.register())
	r.query("route of both", route(r.name("t1")))
	r.query("candidate again", c.at(elected(1, 2)).register())
	r.query("route again", route(r.name("t1")))
	r.removeBroker("master leaves", m)
	r.query("route without the master", route(r.name("t1")))
	r.query("the candidate is elected", m.as(0, r.addr(2)).at(elected(2, 1)).register())
	r.query("route of the elected", route(r.name("t1")))
	r.query("group of the elected", m.group())
}

func zones(r *run) {
	east := r.master("east").inZone("East")
	west := r.master("west").inZone("west").change(func(b *broker) { b.addr, b.filters = r.addr(2), []string{"w:1"} })
	none := r.master("none").change(func(b *broker) { b.addr = r.addr(3) })
	lone := r.master("lone").inZone("north").as(1, r.addr(4))
	for _, b := range []broker{east, west, none, lone} {
		r.query("103 of "+b.name, b.register())
	}
	east.filters = []string{"e:1"}
	r.query("east has filter servers", east.register())
	t1 := route(r.name("t1"))
	in := func(zone string) request { return t1.with("__ZONE_MODE", "true").with("__ZONE_NAME", zone) }
	r.query("everywhere", t1)
	for _, zone := range []string{"East", "EAST", "west", "north", "south", " ", ""} {
		for _, form := range []form{{vGo, false}, {vNew, false}, {vNew, true}} {
			r.query("zone "+zone+" "+form.String(), in(zone).as(form.version, form.binary))
		}
	}
	r.query("bytes in a zone", in("south"), rawBody)
	r.query("mode in capitals", in("west").with("__ZONE_MODE", "TRUE"))
	r.query("mode off", in("west").with("__ZONE_MODE", "false"))
	r.query("mode absent", in("west").without("__ZONE_MODE"))
	r.query("name absent", in("west").without("__ZONE_NAME"))
	r.query("no such topic", in("west").with("topic", r.name("nothing")))
	r.query("standard JSON asked for", in("west").with("acceptStandardJsonOnly", "true"))
	r.query("106 shows zones", query(clusterInfo))
	r.query("a slave without a zone", west.as(1, r.addr(5)).inZone("").register())
	r.query("it took the zone away", t1)
	r.query("west again", west.register())
	r.query("zone west again", in("west"))
}

// actingMaster compares routes while a slave acts as master. This happens only if the name server has the setting
// supportActingMaster.
func actingMaster(r *run) {
	r.query("on", configure("supportActingMaster=true"))
	exempt := "rmq_sys_SYNC_BROKER_MEMBER_" + r.name("b")
	m := r.master("b").withActing("true")
	m.topics = append(m.topics, topic{name: exempt, read: 1, write: 1, perm: 1})
	s1, s2 := m.as(1, r.addr(2)), m.as(2, r.addr(3))
	look := func(label string) {
		r.query(label+": route", route(r.name("t1")))
		r.query(label+": legacy route", route(r.name("t1")).as(vGo, false), rawBody)
		r.query(label+": exempt topic", route(exempt))
		r.query(label+": group", m.group())
		r.query(label+": 106", query(clusterInfo))
	}
	for _, b := range []broker{m, s1, s2} {
		r.query("103", b.register())
	}
	look("all there")
	r.removeBroker("master leaves", m)
	look("master gone")
	r.query("no zone has it", route(r.name("t1")).with("__ZONE_MODE", "true").with("__ZONE_NAME", "z"))
	r.query("write permission added", query(addWrite, "brokerName", m.name))
	look("writable")
	r.query("and wiped", query(wipeWrite, "brokerName", m.name))
	look("wiped")
	r.query("a slave without the mode", s2.withActing("false").register())
	look("mode off in the group")
	r.query("a slave with it", s2.register())
	r.removeBroker("slave 1 leaves", s1)
	look("slave 2 left")
	r.query("master back", m.register())
	look("master back")
	r.query("off", configure("supportActingMaster=false"))
	r.removeBroker("master leaves again", m)
	look("not supported")
}
