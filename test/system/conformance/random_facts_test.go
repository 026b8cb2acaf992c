//go:build system || long

package conformance

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"namesrv/internal/testutil/rocketmq"
)

// fact identifies a small part of a server's responses, so that a rule can allow a difference in that part alone.
type fact struct {
	kind         factKind
	group, topic string
	detail       string
}

type factKind string

const (
	// Facts about a group.
	membersFact  factKind = "members"
	optionsFact  factKind = "zone and acting"
	clusterFact  factKind = "cluster"
	listedInFact factKind = "listed in"

	// Facts about a topic of a group.
	queuesFact  factKind = "queues"
	permFact    factKind = "permission"
	mappingFact factKind = "mapping"

	// Responses that present the facts above in another form.
	routeFact        factKind = "route"
	topicListFact    factKind = "topic list"
	clusterTopicFact factKind = "topics of cluster"
	systemTopicsFact factKind = "system topics"
	memberGroupFact  factKind = "member group"

	kvFact       factKind = "KV"
	responseFact factKind = "response" // to the latest request
)

func (f fact) as(kind factKind) fact { return fact{kind: kind, group: f.group, topic: f.topic} }

// reading is all that a server says at one time. A missing fact has the value "".
type reading map[fact]string

// members returns a group's addresses by broker ID.
func (r reading) members(group string) (addrs map[int64]string) {
	_ = json.Unmarshal([]byte(r[fact{kind: membersFact, group: group}]), &addrs) // a missing group has none
	return addrs
}

func (r reading) routes(b broker) bool {
	return strings.Contains(r[fact{kind: membersFact, group: b.name}], b.addr)
}

// survey is the list of all read requests.
type survey struct {
	topics   []string
	requests []request
	subjects []fact             // what each request asks for
	parsed   map[string]reading // by request and response, because most responses repeat
}

func newSurvey(groups []string, static string) *survey {
	s := &survey{parsed: map[string]reading{}}
	s.topics = slices.Concat(userTopics, []string{static, lightTopic, rocketmq.BuiltInTopic, "TBW102"})
	add := func(f fact, q request) { s.subjects, s.requests = append(s.subjects, f), append(s.requests, q) }
	add(fact{kind: membersFact}, query(clusterInfo))
	add(fact{kind: systemTopicsFact}, query(systemTopics))
	add(fact{kind: kvFact}, list(orderNamespace))
	add(fact{kind: kvFact, detail: "T"}, get(orderNamespace, "T"))
	for _, name := range s.topics {
		add(fact{kind: routeFact, topic: name}, route(name))
	}
	add(fact{kind: routeFact, topic: "T", detail: "for Go"}, route("T").as(vGo, false))
	add(fact{kind: routeFact, topic: "T", detail: "in z1"}, route("T").with("__ZONE_MODE", "true").with("__ZONE_NAME", "z1"))
	for _, code := range []int{allTopics, unitTopics, unitSubTopics, unitSubUnunit} {
		add(fact{kind: topicListFact, detail: strconv.Itoa(code)}, query(code))
	}
	for _, name := range clusterNames {
		add(fact{kind: clusterTopicFact, detail: name}, query(topicsByCluster, "cluster", name))
	}
	for _, name := range groups {
		add(fact{kind: memberGroupFact, group: name}, query(memberGroup, "clusterName", "C", "brokerName", name))
	}
	return s
}

func (s *survey) parse(t *testing.T, responses []response) reading {
	all := reading{}
	for i, a := range responses {
		key := fmt.Sprint(i, a.Code, a.Fields, string(a.body))
		if s.parsed[key] == nil {
			s.parsed[key] = factsOf(t, s.subjects[i], a)
		}
		maps.Copy(all, s.parsed[key])
	}
	return all
}

// responseBody has the fields of all responses that are split into facts.
type responseBody struct {
	BrokerAddrTable map[string]struct {
		BrokerAddrs        map[int64]string
		Cluster, ZoneName  string
		EnableActingMaster bool
	}
	ClusterAddrTable map[string][]string
	QueueDatas       []struct {
		BrokerName                                        string
		ReadQueueNums, WriteQueueNums, Perm, TopicSysFlag int
	}
	TopicQueueMappingByBroker map[string]struct{ Epoch int64 }
	TopicList                 []string
}

func factsOf(t *testing.T, subject fact, a response) reading {
	var body responseBody
	if text, _, _ := quoteKeys(a.body); len(text) > 0 {
		if err := json.Unmarshal(text, &body); err != nil {
			t.Fatalf("%v: %v in %s", subject, err, a.body)
		}
	}
	r := reading{subject: strconv.Itoa(a.Code)}
	switch subject.kind {
	case membersFact:
		r.addGroups(body)
	case topicListFact, clusterTopicFact, systemTopicsFact:
		for _, name := range body.TopicList {
			r[fact{kind: subject.kind, topic: name, detail: subject.detail}] = "listed"
		}
	default:
		r[subject] = describe(a)
	}
	if subject.kind == routeFact && subject.detail == "" {
		r.addTopic(subject.topic, body)
	}
	return r
}

func (r reading) addGroups(body responseBody) {
	for name, g := range body.BrokerAddrTable {
		if len(g.BrokerAddrs) > 0 {
			r[fact{kind: membersFact, group: name}] = string(mustJSON(g.BrokerAddrs))
		}
		r[fact{kind: optionsFact, group: name}] = fmt.Sprintf("%q %t", g.ZoneName, g.EnableActingMaster)
		r[fact{kind: clusterFact, group: name}] = g.Cluster
	}
	for cluster, names := range body.ClusterAddrTable {
		for _, name := range names {
			r[fact{kind: listedInFact, group: name, detail: cluster}] = "listed"
		}
	}
}

func (r reading) addTopic(name string, body responseBody) {
	for _, q := range body.QueueDatas {
		r.addQueues(q.BrokerName, topic{name, q.ReadQueueNums, q.WriteQueueNums, q.Perm, q.TopicSysFlag})
	}
	for group, m := range body.TopicQueueMappingByBroker {
		r[fact{kind: mappingFact, group: group, topic: name}] = fmt.Sprint(m.Epoch)
	}
}

func (r reading) addQueues(group string, t topic) {
	r[fact{kind: queuesFact, group: group, topic: t.name}] = fmt.Sprintf("%d/%d flag %d", t.read, t.write, t.sys)
	r[fact{kind: permFact, group: group, topic: t.name}] = strconv.Itoa(t.perm)
}

func describe(a response) string {
	return fmt.Sprintf("code %d, fields %s, body %s", a.Code, fieldsText(a.Fields), canonicalBody(a.body, nil))
}
