//go:build system || long

package conformance

var topicCases = []scenario{
	// Known fault (apache/rocketmq#10030): a topic that was deleted comes back with an old registration.
	{"deltopic", together, deletedTopics},
	{"regtopic", together, registeredTopics},
	{"perm", together, permissions},
	{"wiped", together, wipedTopics},
	{"units", together, units},
	{"filters", together, filterServers},
	{"static", together, staticTopics},
	{"lists", together, topicLists},
}

func deletedTopics(r *run) {
	b := r.master("b")
	other := r.master("o").change(func(b *broker) { b.addr, b.cluster = r.addr(2), r.name("c2") })
	r.query("103", b.register())
	r.query("103 of another cluster", other.register())
	remove := func(topic, cluster string) request {
		return query(deleteTopic, "topic", r.name(topic), "clusterName", cluster)
	}
	look := func(label string) {
		r.query(label+": t1", route(r.name("t1")))
		r.query(label+": t2", route(r.name("t2")))
	}
	r.query("from an unknown cluster", remove("t1", "none"))
	look("nothing gone")
	r.query("from one cluster", remove("t1", other.cluster))
	look("one gone")
	r.query("again", remove("t1", other.cluster))
	r.query("from the other", remove("t1", b.cluster))
	look("t1 gone")
	r.query("empty cluster", remove("t2", ""))
	look("all gone")
	r.query("of no topic", remove("none", ""))
	r.query("no cluster", query(deleteTopic, "topic", r.name("t2")))
	r.query("no topic field", query(deleteTopic))
	r.query("empty topic", query(deleteTopic, "topic", ""))
	r.query("binary", remove("t2", other.cluster).as(vNew, true))
	r.query("106 is as before", query(clusterInfo))
	r.query("same version again", b.register())
	look("back")
	r.query("old client", query(deleteTopic, "topic", r.name("t1")).as(vGo, false))
	look("gone by an old client")
}

func registeredTopics(r *run) {
	b := r.master("b")
	other := r.master("o").change(func(b *broker) { b.addr = r.addr(2) })
	r.query("103", b.register())
	r.query("103 of another", other.having(r.names("o1", "o2")...).register())
	queue := func(broker string, perm int) map[string]any {
		return map[string]any{"brokerName": broker, "perm": perm, "readQueueNums": 3, "writeQueueNums": 2, "topicSysFlag": 1}
	}
	body := func(topic string, body []byte) request {
		q := query(registerTopic, "topic", r.name(topic))
		q.body = body
		return q
	}
	with := func(topic string, queues ...map[string]any) request {
		return body(topic, mustJSON(map[string]any{"brokerDatas": []string{}, "filterServerTable": struct{}{}, "queueDatas": queues}))
	}
	look := func(label, topic string) { r.query("route: "+label, route(r.name(topic))) }
	for _, tt := range []struct {
		label, topic string
		q            request
	}{
		{"a new topic", "n1", with("n1", queue(b.name, 6))},
		{"a new topic on two", "n2", with("n2", queue(b.name, 6), queue(other.name, 4))},
		{"a known topic", "t1", with("t1", queue(b.name, 4))},
		{"a known topic on another broker", "t1", with("t1", queue(other.name, 2))},
		{"a new topic of an unknown broker", "n3", with("n3", queue("nobody", 6))},
		{"a new topic, the second broker unknown", "n4", with("n4", queue(b.name, 6), queue("nobody", 6))},
		{"a known topic, the second broker unknown", "t2", with("t2", queue(b.name, 1), queue("nobody", 6))},
		{"a known topic, the first broker unknown", "t2", with("t2", queue("nobody", 6), queue(other.name, 6))},
		{"no queues", "n5", with("n5")},
		{"no body", "n6", body("n6", nil)},
		{"no list", "n7", body("n7", []byte(`{}`))},
		{"a null list", "n7", body("n7", []byte(`{"queueDatas":null}`))},
		{"no JSON", "n8", body("n8", []byte(`hello`))},
		{"cut", "n8", body("n8", []byte(`{"queueDatas":[{"brokerName":"`))},
		{"a queue without members", "n9", body("n9", []byte(`{"queueDatas":[{"brokerName":"`+b.name+`"}]}`))},
		{"bare integer keys", "n10", body("n10", []byte(`{"brokerDatas":[{"brokerAddrs":{0:"a:1",1:"b:1"},"brokerName":"x"}],"queueDatas":[{"brokerName":"`+b.name+`","perm":6,"readQueueNums":1,"writeQueueNums":1}]}`))},
		{"numbers as text", "n11", body("n11", []byte(`{"queueDatas":[{"brokerName":"`+b.name+`","perm":"6","readQueueNums":"5","writeQueueNums":"5"}]}`))},
		{"binary header", "n12", with("n12", queue(b.name, 6)).as(vNew, true)},
	} {
		r.query(tt.label, tt.q)
		look(tt.label, tt.topic)
	}
	r.query("no topic field", with("x", queue(b.name, 6)).without("topic"))
	r.query("the broker's next version", b.at(v(2)).register())
	look("the broker's next version", "t1")
	r.removeBroker("the broker leaves", b)
	look("only on the one that left", "n1")
	look("also on another", "n2")
}

func permissions(r *run) {
	b := r.master("b")
	b.topics = []topic{{r.name("p1"), 1, 1, 1, 0}, {r.name("p2"), 1, 1, 2, 0}, {r.name("p4"), 1, 1, 4, 0}, {r.name("p6"), 1, 1, 6, 0},
		{r.name("p7"), 1, 1, 7, 0}, {r.name("p15"), 1, 1, 15, 0}}
	other := r.master("o").change(func(b *broker) { b.addr = r.addr(2) }).having(topic{r.name("p6"), 2, 2, 6, 0}, topic{r.name("o"), 2, 2, 6, 0})
	r.query("103", b.register())
	r.query("103 of another", other.register())
	look := func(label string) {
		for _, t := range b.topics {
			r.query(label+": "+t.name, route(t.name))
		}
	}
	named := func(code int, name string) request { return query(code, "brokerName", name) }
	r.query("wipe", named(wipeWrite, b.name), rawHeader)
	look("wiped")
	r.query("wipe again", named(wipeWrite, b.name))
	r.query("add", named(addWrite, b.name), rawHeader)
	look("added")
	r.query("add again", named(addWrite, b.name))
	for _, code := range []int{wipeWrite, addWrite} {
		r.query("an unknown broker", named(code, "none"), rawHeader)
		r.query("no field", query(code), rawHeader)
		r.query("an empty name", named(code, ""))
		r.query("a cluster's name", named(code, b.cluster))
		r.query("binary", named(code, other.name).as(vNew, true))
		r.query("an old client", named(code, other.name).as(vGo, false))
	}
	r.query("wipe, then", named(wipeWrite, b.name))
	r.query("equal version keeps it", b.register())
	look("equal version")
	r.query("changed version restores it", b.at(v(2)).register())
	look("changed version")
	r.query("wipe once more", named(wipeWrite, b.name))
	r.removeBroker("leaves", b)
	r.query("comes back with an equal version", b.at(v(2)).register())
	look("after leaving")
	r.removeBroker("leaves for good", b)
	r.query("wipe of one that left", named(wipeWrite, b.name))
}

// wipedTopics removes the write permission of a broker's topics with the request WIPE_WRITE_PERM_OF_BROKER (code 205).
// Then it registers the broker again with some of its topics. If the data version is new, these topics become writable
// again, and the others stay read-only.
func wipedTopics(r *run) {
	b := r.master("b").having(r.names("t1", "t2", "t3")...)
	look := func(label string) {
		for _, t := range b.topics {
			r.query(label+": "+t.name, route(t.name))
		}
	}
	r.query("103", b.register())
	r.query("205", query(wipeWrite, "brokerName", b.name))
	r.query("a new topic", b.at(v(2)).having(r.names("t4")...).register())
	look("a new topic")
	r.query("one topic again", b.at(v(3)).having(b.topics[1]).register())
	look("one topic again")
	r.query("all topics, equal version", b.at(v(3)).register())
	look("all topics, equal version")
	r.query("the first part, next version", b.at(v(4)).having(b.topics[:2]...).register())
	r.query("the second part", b.at(v(4)).having(b.topics[2]).register())
	look("two parts")
	r.query("a slave's", b.as(1, r.addr(2)).at(v(4)).register())
	look("a slave's")
	r.query("all topics, next version", b.at(v(5)).register())
	look("all topics, next version")
}

func units(r *run) {
	b := r.master("b")
	b.topics = []topic{{r.name("u0"), 1, 1, 6, 0}, {r.name("u1"), 1, 1, 6, 1}, {r.name("u2"), 1, 1, 6, 2}, {r.name("u3"), 1, 1, 6, 3}, {r.name("u4"), 1, 1, 6, 4}}
	r.query("103", b.register())
	for _, form := range []form{{vGo, false}, {vNew, false}, {vNew, true}} {
		r.query("311 "+form.String(), query(unitTopics).as(form.version, form.binary))
		r.query("312 "+form.String(), query(unitSubTopics).as(form.version, form.binary))
		r.query("313 "+form.String(), query(unitSubUnunit).as(form.version, form.binary))
	}
	b.topics[0].sys, b.topics[3].sys = 3, 0
	r.query("other flags", b.at(v(2)).register())
	r.query("311 after", query(unitTopics))
	r.query("312 after", query(unitSubTopics))
	r.query("313 after", query(unitSubUnunit))
	r.removeBroker("leaves", b)
	r.query("311 at the end", query(unitTopics))
}

func filterServers(r *run) {
	b := r.master("b")
	s := b.as(1, r.addr(2))
	with := func(b broker, list ...string) broker { return b.change(func(b *broker) { b.filters = list }) }
	look := func(label string) { r.query(label+": route", route(r.name("t1"))) }
	r.query("one", with(b, "f:1").register())
	look("one")
	r.query("two, equal version", with(b, "f:2", "f:1").register())
	look("two")
	r.query("of the slave", with(s, "g:1").register())
	look("both")
	r.query("list left out", with(b).change(func(b *broker) { b.noFilters = true }).register())
	look("left out")
	r.query("bare table", b.change(func(b *broker) { b.ordinal = vInner }).register())
	look("bare table")
	r.query("compressed", with(b, "z:1").change(func(b *broker) { b.compressed = true }).register())
	look("compressed")
	r.query("emptied", with(b).register())
	look("emptied")
	r.query("the slave takes the master's place", with(s, "g:2").as(0, r.addr(2)).at(elected(1, 1)).register())
	look("switched")
	r.query("legacy", route(r.name("t1")).as(vGo, false), rawBody)
	r.removeBroker("leaves", s.as(0, r.addr(2)))
	look("gone")
	r.query("comes back with the list left out", s.as(0, r.addr(2)).change(func(b *broker) { b.noFilters = true }).register())
	look("back")
}

func staticTopics(r *run) {
	b := r.master("b")
	with := func(b broker, topics ...staticTopic) broker {
		return b.change(func(b *broker) { b.statics = topics })
	}
	st := func(topic string, epoch int64, ids map[string]int) staticTopic {
		return staticTopic{r.name(topic), epoch, ids}
	}
	look := func(label string) {
		for _, t := range []string{"t1", "t2"} {
			r.query(label+": "+t, route(r.name(t)))
			r.query(label+": legacy "+t, route(r.name(t)).as(vGo, false), rawBody)
		}
	}
	r.query("with a static topic", with(b, st("t1", 1, map[string]int{"0": 0, "3": 1})).register())
	look("one")
	r.query("equal version, other mapping", with(b, st("t1", 2, map[string]int{"0": 5})).register())
	look("equal version")
	r.query("next version", with(b, st("t1", 2, map[string]int{"0": 5, "11": 6}), st("t2", 1, map[string]int{"2": 2})).at(v(2)).register())
	look("next version")
	r.query("lower epoch", with(b, st("t1", 1, map[string]int{"0": 7})).at(v(3)).register())
	look("lower epoch")
	other := r.master("o").change(func(b *broker) { b.addr = r.addr(2) })
	r.query("of another broker", with(other, st("t1", 1, map[string]int{"1": 0})).register())
	look("two brokers")
	r.query("no mappings", b.at(v(4)).register())
	look("no mappings")
	r.query("a slave's", with(b.as(1, r.addr(3)), st("t2", 9, map[string]int{"9": 9})).at(v(9)).register())
	look("a slave's")
	r.query("deleted", query(deleteTopic, "topic", r.name("t1")))
	r.query("deleted: t1", route(r.name("t1")))
	r.query("back", b.at(v(5)).register())
	look("back")
	r.removeBroker("the slave leaves", b.as(1, r.addr(3)))
	r.removeBroker("the other leaves", other)
	look("the other left")
	r.removeBroker("all leave", b)
	r.query("registered without a mapping", b.register())
	look("new")
}

func topicLists(r *run) {
	b := r.master("b")
	other := r.master("o").change(func(b *broker) { b.addr, b.cluster = r.addr(2), r.name("c2") }).having(r.names("t2", "t3")...)
	r.query("103", b.register())
	r.query("103 of another", other.register())
	look := func(label string) {
		r.query(label+": 206", query(allTopics))
		r.query(label+": 304", query(systemTopics))
		r.query(label+": 106", query(clusterInfo))
		r.query(label+": 224", query(topicsByCluster, "cluster", b.cluster))
		r.query(label+": 224 of the other", query(topicsByCluster, "cluster", other.cluster))
	}
	look("two")
	r.query("224 binary", query(topicsByCluster, "cluster", b.cluster).as(vNew, true))
	r.query("224 old", query(topicsByCluster, "cluster", b.cluster).as(vGo, false))
	r.query("224 without a field", query(topicsByCluster))
	r.query("224 empty", query(topicsByCluster, "cluster", ""))
	r.query("224 of a broker's name", query(topicsByCluster, "cluster", b.name))
	r.removeBroker("one leaves", other)
	look("one")
	r.removeBroker("the last leaves", b)
	look("none")
	r.query("901 without fields", query(memberGroup))
	r.query("901 without a cluster", b.group().without("clusterName"))
	r.query("901 of another cluster", b.group().with("clusterName", "other"), rawBody)
	r.query("901 without a name", b.group().without("brokerName"))
}
