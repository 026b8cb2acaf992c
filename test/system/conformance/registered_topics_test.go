//go:build system || long

package conformance

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestRegisteredTopics promises that every peer shows the current topics of each live broker. Each subtest covers a case
// in which the Apache name server loses topics or shows stale data.
func TestRegisteredTopics(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	for i, tt := range []struct {
		name string
		run  func(p *peers, b broker)
	}{
		{"the later parts of a split registration change", laterPartsChange},
		{"an older static mapping arrives late", olderMappingArrives},
		{"a deleted static topic returns as a normal topic", staticTopicBecomesNormal},
		{"the version in the header does not fit the body", versionDoesNotFit},
		{"a topic has no name", topicWithoutName},
		// This subtest must be the last one, because it changes a setting of the cluster that would affect the other
		// subtests.
		{"the parts of a split registration delete each other's topics", partsDeleteTopics},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := dialPeers(t, c)
			prefix := fmt.Sprintf("kept%d-", i)
			tt.run(p, broker{cluster: prefix + "c", name: prefix + "b", addr: fmt.Sprintf("239.2.%d.1:10911", i), data: v(1),
				topics: plainTopics(prefix+"t1", prefix+"t2"), acting: "false", ordinal: vNew})
		})
	}
}

// peers is a client with a connection to each peer of a cluster.
type peers struct {
	t     *testing.T
	names []string
	conns []*conn
}

func dialPeers(t *testing.T, c *harness.Cluster) *peers {
	t.Helper()
	p := &peers{t: t}
	for _, n := range c.Nodes {
		conn, err := dial(n.Client)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(conn.close)
		p.names, p.conns = append(p.names, n.ID), append(p.conns, conn)
	}
	return p
}

// send sends requests to every peer, as a broker does. It fails the test if a response is not a success.
func (p *peers) send(requests ...request) {
	p.t.Helper()
	for _, q := range requests {
		for i, conn := range p.conns {
			if a := conn.call(q); a.end != "" || a.Code != success {
				p.t.Fatalf("%s answers request %d with code %d %s %s", p.names[i], q.code, a.Code, remarkText(a.Remark), a.end)
			}
		}
	}
}

// checkRoute requests the route of a topic from every peer, and stops the test if one of the given texts is missing in
// a response.
func (p *peers) checkRoute(topic string, words ...string) {
	p.t.Helper()
	p.checkRouteFunc(topic, func(body []byte) error {
		for _, word := range words {
			if err := harness.Contains(body, word); err != nil {
				return err
			}
		}
		return nil
	})
}

// checkRouteFunc requests the route of a topic from every peer, and fails the test if the given function returns an
// error for one of the responses.
func (p *peers) checkRouteFunc(topic string, ok func(route []byte) error) {
	p.t.Helper()
	for i, conn := range p.conns {
		if err := ok(conn.call(route(topic)).body); err != nil {
			p.t.Errorf("route of %s at %s: %v", topic, p.names[i], err)
		}
	}
	if p.t.Failed() {
		p.t.FailNow()
	}
}

func plainTopics(names ...string) (topics []topic) {
	for _, name := range names {
		topics = append(topics, topic{name: name, read: 8, write: 8, perm: 6})
	}
	return topics
}

// laterPartsChange promises that all changes of a split registration take effect. A broker with
// enableSplitRegistration=true sends its topics in several registrations with the same data version. Only the last one
// contains the mappings of static topics (https://github.com/apache/rocketmq/issues/7326).
func laterPartsChange(p *peers, b broker) {
	parts := [][]topic{plainTopics("part1-a", "part1-b"), plainTopics("part2-a", "part2-b"), plainTopics("part3-a")}
	for turn, perm := range []int{6, 4, 6} {
		for i, part := range parts {
			for j := range part {
				part[j].perm = perm
			}
			sent := b.at(v(int64(turn + 1))).having(part...)
			if i == len(parts)-1 {
				sent.statics = []staticTopic{{"part1-a", 1, map[string]int{"0": 0}}}
			}
			p.send(sent.register())
			if turn > 0 {
				p.checkRoute("part1-a", `"topicQueueMappingByBroker":{"`+b.name)
			}
		}
		for _, topic := range slices.Concat(parts...) {
			p.checkRoute(topic.name, fmt.Sprintf(`"perm":%d,`, perm))
		}
	}
}

// partsDeleteTopics promises that a broker keeps all its topics if it sends them in several registrations
// (enableSplitRegistration=true) to a name server that deletes missing topics
// (deleteTopicWithBrokerRegistration=true). A topic that the broker has deleted disappears when the broker has sent
// a complete cycle of its table without it.
func partsDeleteTopics(p *peers, b broker) {
	p.send(configure("deleteTopicWithBrokerRegistration=true"))
	first, last := b.having(plainTopics("first1", "first2")...).withBuiltIn(), b.having(plainTopics("last1", "last2")...)
	for turn := range 3 {
		data := v(int64(turn/2 + 1)) // the second iteration sends the same registrations as the first one
		for _, part := range []broker{first, last} {
			p.send(part.at(data).register())
			if turn == 0 && part.topics[0] == first.topics[0] {
				continue // the broker has not sent its other topics yet
			}
			for _, name := range []string{"first1", "first2", "last1", "last2"} {
				p.checkRoute(name, b.addr)
			}
		}
	}
	for range 3 { // the cycle that was running at the deletion finishes first
		p.send(first.at(v(3)).having(first.topics[0]).withBuiltIn().register(), last.at(v(3)).register())
	}
	harness.Eventually(p.t, 30*time.Second, "the removal of first2", func() error {
		return harness.Lacks(p.conns[0].call(route("first2")).body, b.addr)
	})
	p.checkRouteFunc("first2", func(route []byte) error { return harness.Lacks(route, b.addr) })
	for _, name := range []string{"first1", "last1", "last2"} {
		p.checkRoute(name, b.addr)
	}
}

// olderMappingArrives promises that peers show the newest mapping of a static topic to queues. This is the mapping
// with the highest epoch. A slave or a restarted broker can register an older mapping later.
func olderMappingArrives(p *peers, b broker) {
	name := b.topics[0].name
	with := func(b broker, epoch int64) broker {
		return b.change(func(b *broker) { b.statics = []staticTopic{{name, epoch, map[string]int{"0": int(epoch)}}} })
	}
	p.send(with(b, 20).register())
	p.checkRoute(name, `"epoch":20`)
	p.send(with(b, 10).at(v(2)).register())
	p.checkRoute(name, `"epoch":20`)
	p.send(with(b.as(1, "239.2.99.1:10911"), 10).at(v(3)).register())
	p.checkRoute(name, `"epoch":20`)
	p.send(with(b, 30).at(v(4)).register())
	p.checkRoute(name, `"epoch":30`)
}

// staticTopicBecomesNormal promises that a normal topic has no mapping to queues, even if there was a static topic
// with the same name before. With the old mapping, clients would look for queues that do not exist.
func staticTopicBecomesNormal(p *peers, b broker) {
	name := b.topics[0].name
	static := b.change(func(b *broker) { b.statics = []staticTopic{{name, 1, map[string]int{"0": 0}}} })
	p.send(static.register())
	p.checkRoute(name, `"topicQueueMappingByBroker"`)
	p.send(b.at(v(2)).having(b.topics[1:]...).register(), query(deleteTopic, "topic", name, "clusterName", b.cluster))
	p.send(b.at(v(3)).register())
	p.checkRoute(name, b.addr)
	p.checkRouteFunc(name, func(route []byte) error { return harness.Lacks(route, `"topicQueueMappingByBroker"`) })
}

// versionDoesNotFit promises that the name server reads all topics of a registration even if the RocketMQ version in
// the header is missing or wrong. The version matters because RocketMQ 3.0.11 changed the format of the body.
func versionDoesNotFit(p *peers, b broker) {
	old := b.change(func(b *broker) { b.ordinal = vInner })
	for i, tt := range []struct {
		body    []byte
		version int // a header without a version counts as version 0
	}{{b.body(), 0}, {b.body(), vInner}, {old.body(), vNew}} {
		other := b.change(func(b *broker) { b.name, b.addr = fmt.Sprint(b.name, i), fmt.Sprintf("239.2.100.%d:10911", i) })
		p.send(other.registerWith(tt.body).as(tt.version, false))
		for _, topic := range b.topics {
			p.checkRoute(topic.name, other.addr)
		}
	}
}

// topicWithoutName promises that a topic without a topicName gets its name from its key in the topicConfigTable of the
// registration.
func topicWithoutName(p *peers, b broker) {
	const body = `{"topicConfigSerializeWrapper":{"topicConfigTable":{"nameless1":{"perm":6,"readQueueNums":3},` +
		`"nameless2":{"topicName":null,"perm":6},"named":{"topicName":"named","perm":6}},"dataVersion":{"counter":1,"timestamp":2,"stateVersion":3}}}`
	slave := b.as(1, "239.2.98.1:10911")
	p.send(b.registerWith([]byte(body)), slave.registerWith([]byte(body)))
	for _, name := range []string{"nameless1", "nameless2", "named"} {
		p.checkRoute(name, b.addr, slave.addr)
	}
	p.checkRoute("nameless1", `"readQueueNums":3,`)
}
