//go:build system || long

package conformance

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// Topics and clusters that all seeds share.
var (
	userTopics   = []string{"T", "U", "%RETRY%g"}
	clusterNames = []string{"C", "D"}
)

const lightTopic = "%LMQ%q" // a broker registers it once, but never lists it in its table

// trial sends the requests of one seed to all sides, and compares them after each.
type trial struct {
	t     *testing.T
	seed  uint64
	sides []side
	tools links

	// These names contain the seed, because servers remember something about them even after they are removed.
	groups []string
	static string

	survey   *survey
	pairs    []*pair // each side after the first, compared with the first
	log      []event
	rows     map[string]bool // the deviations that have occurred
	hasEnded bool            // a deviation has left the sides with different brokers, so they cannot be compared further
}

// event is a request, and what the rules need to know about the fleet at that time.
type event struct {
	request
	text    string
	from    broker          // for a tool, only the name of the group concerned, if any
	table   map[string]bool // all topics that the sender has, whether or not the request lists them
	deletes bool            // deleteTopicWithBrokerRegistration
}

func newTrial(t *testing.T, sides []side, seed uint64) *trial {
	tr := &trial{
		t: t, seed: seed, sides: sides, tools: connect(t, sides), rows: map[string]bool{},
		groups: []string{fmt.Sprint("a", seed), fmt.Sprint("b", seed)}, static: fmt.Sprint("S", seed),
	}
	tr.survey = newSurvey(tr.groups, tr.static)
	for range sides[1:] {
		tr.pairs = append(tr.pairs, newPair(tr.survey.topics))
	}
	return tr
}

func (tr *trial) apache() *conn { return tr.tools[0][0] }

// prepare sends a request to every side without comparing anything.
func (tr *trial) prepare(q request) {
	first, _ := tr.tools.split()
	for _, a := range slices.Concat(exchange(tr.t, first, q)...) {
		if a.Code != success {
			tr.t.Fatalf("request %d: code %d, %s", q.code, a.Code, remarkText(a.Remark))
		}
	}
}

// send sends a request over all connections, and compares each side's first response and all reads.
func (tr *trial) send(over links, e event) {
	if tr.hasEnded {
		return
	}
	first, others := over.split()
	responses := slices.Concat(exchange(tr.t, first, e.request)...)
	exchange(tr.t, others, e.request)
	tr.compare(e, responses)
}

// disconnect closes the connections of a routed broker, and compares all reads once it is removed.
func (tr *trial) disconnect(l links, e event) {
	l.close()
	for _, conns := range tr.tools {
		awaitRemoval(tr.t, conns[0], e.from)
	}
	tr.compare(e, make([]response, len(tr.sides)))
}

func (tr *trial) compare(e event, responses []response) {
	tr.log = append(tr.log, e)
	if e.code == unregisterBroker {
		passThrough(tr.t, tr.apache(), "marker", "marker")
	}
	var readings []reading
	readers, _ := tr.tools.onePeer(len(tr.log)).split() // the peers take turns
	for i, received := range exchange(tr.t, readers, tr.survey.requests...) {
		r := tr.survey.parse(tr.t, received)
		r[fact{kind: responseFact, group: e.from.name}] = describe(responses[i])
		readings = append(readings, r)
	}
	for i, p := range tr.pairs {
		if unexplained := p.compare(e, readings[0], readings[i+1]); len(unexplained) > 0 {
			tr.t.Fatalf("%s:\n%s", tr.sides[i+1].name, strings.Join(unexplained, "\n"))
		}
		for f, row := range p.explained {
			tr.rows[row] = true
			tr.hasEnded = tr.hasEnded || f.kind == membersFact
		}
	}
}

// finish reports how to repeat a failure, and removes all brokers, so that the next seed can use the same servers.
func (tr *trial) finish() {
	var texts []string
	senders := map[string]broker{}
	for _, e := range tr.log {
		texts = append(texts, e.text)
		if e.code == registerBroker {
			senders[fmt.Sprint(e.from.cluster, e.from.addr, e.from.id)] = e.from
		}
	}
	if tr.t.Failed() {
		tr.t.Logf("requests:\n%s\nreplay: go test -tags system ./test/system/conformance -run RandomFleets -seed %d -seeds 1",
			strings.Join(texts, "\n"), tr.seed)
	}
	for _, b := range senders {
		tr.prepare(b.unregister())
	}
	passThrough(tr.t, tr.apache(), "marker", "marker")
	for _, group := range tr.groups {
		for _, cluster := range clusterNames {
			passThrough(tr.t, tr.apache(), cluster, group) // clears what 103-refused-traces and clusters-leave describe
		}
	}
}
