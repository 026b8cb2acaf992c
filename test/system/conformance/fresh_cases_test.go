//go:build system || long

package conformance

import "fmt"

// freshCases are scenarios that compare the exact bytes of lists of all brokers or topics. They need servers without
// data, because these lists would otherwise contain the names of other scenarios.
var freshCases = []scenario{
	// Known fault (apache/rocketmq#11122): an unknown cluster looks like an empty one, and lists have wrong entries.
	{"empty", fresh, emptyServer},
	{"first", fresh, firstBroker},
}

func emptyServer(r *run) {
	b := r.master("b")
	r.record("version", fmt.Sprint(r.query("106", query(clusterInfo), raw).Version))
	r.query("206", query(allTopics), raw)
	r.query("304", query(systemTopics), raw)
	r.query("311", query(unitTopics), raw)
	r.query("312", query(unitSubTopics), raw)
	r.query("313", query(unitSubUnunit), raw)
	r.query("224", query(topicsByCluster, "cluster", "none"), raw)
	r.query("224 without a cluster", query(topicsByCluster), raw)
	r.query("105", route("none"), raw)
	r.query("105 without a topic", query(routeInfo), raw)
	r.query("105 with an empty topic", route(""), raw)
	r.query("105 in the legacy form", route("none").as(vGo, false), raw)
	r.query("901", b.group(), raw)
	r.query("219", list(orderNamespace), raw)
	r.query("101", get("none", "none"), raw)
	r.query("102", remove("none", "none"), raw)
	r.query("104", b.unregister(), raw)
	r.query("904", b.beat(), raw)
	r.query("322", b.query(v(1)), raw)
	r.query("205", query(wipeWrite, "brokerName", "none"), raw)
	r.query("327", query(addWrite, "brokerName", "none"), raw)
	r.query("216", query(deleteTopic, "topic", "none"), raw)
	r.query("217", query(registerTopic, "topic", "none"), raw)
	r.query("318", query(updateConfig), raw)
	r.query("47", query(clientConfig), raw)
	r.query("106 is still empty", query(clusterInfo), raw)
}

func firstBroker(r *run) {
	b := r.master("b").having(r.names("t")...)
	b.topics = append(b.topics, topic{name: r.name("u"), read: 4, write: 5, perm: 7, sys: 3})
	slave := b.as(1, r.addr(2))
	r.query("103 without an order table", b.register(), raw)
	r.query("106 of one", query(clusterInfo), raw)
	r.query("304 of one", query(systemTopics))
	r.query("103 of a slave", slave.register())
	r.query("106 of two", query(clusterInfo), raw)
	for _, version := range []int{vGo, vLegacy, vStandard, vNew} {
		r.query("105", route(r.name("u")).as(version, false), rawBody)
		r.query("901", b.group().as(version, false), rawBody)
		r.query("106", query(clusterInfo).as(version, true), rawBody)
	}
	r.query("105 with acceptStandardJsonOnly", route(r.name("t")).as(vGo, false).with("acceptStandardJsonOnly", "true"), rawBody)
	r.query("311", query(unitTopics), rawBody)
	r.query("312", query(unitSubTopics), rawBody)
	r.query("313", query(unitSubUnunit), rawBody)
	r.removeBroker("104 of the slave", slave)
	r.query("901 of the master", b.group(), rawBody)
	r.removeBroker("104 of the master", b)
	r.query("106 afterwards", query(clusterInfo), rawBody)
	r.query("304 afterwards", query(systemTopics), rawBody)
	r.query("206 afterwards", query(allTopics), rawBody)
	r.query("901 afterwards", b.group(), rawBody)

	r.query("order table", put(orderNamespace, r.name("t"), b.name+":8"))
	r.query("103 with an order table", b.register(), rawBody)
	r.query("219", list(orderNamespace), rawBody)
	r.query("order table emptied", remove(orderNamespace, r.name("t")))
	r.query("103 with an empty order table", b.register(), rawBody)
	r.query("219 emptied", list(orderNamespace), rawBody)
	r.removeBroker("104 at the end", b)
}
