package simulator

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// Changes to the topics of a broker, and the check that the routes follow them.

const defaultQueues = 8

// topicTruth is what is known about the topics of a group.
type topicTruth struct {
	editing string               // the topic whose change the master is registering
	edited  map[string]time.Time // when it last finished doing so
	lmq     time.Time            // since when the LMQ topic must be routed; zero if it need not be
}

// CreateTopic creates a new topic at the master of a group.
func CreateTopic(name string) Step { return atMaster("CreateTopic", name, (*brokerRun).createTopic) }

// ChangeQueues changes the queue count of the topic that is named after a group.
func ChangeQueues(name string) Step { return atMaster("ChangeQueues", name, (*brokerRun).changeQueues) }

// CreateLMQ creates a light message queue (enableLmq). The master registers it once, and never lists it in its table.
func CreateLMQ(name string) Step { return atMaster("CreateLMQ", name, (*brokerRun).createLMQ) }

func atMaster(kind, name string, do func(*brokerRun)) Step {
	return changeGroup(kind, name, func(_ *world, g *group) {
		if master := g.master(); master != nil {
			do(master)
		}
	})
}

func (g *group) lmqTopic() string { return "%LMQ%" + g.name }

func (g *group) queuesOf(topic string) int {
	if topic == g.name {
		return cmp.Or(g.queues, defaultQueues)
	}
	return defaultQueues
}

func (r *brokerRun) createTopic() {
	g := r.group
	g.created++
	topic := fmt.Sprint(g.name, "-", g.created)
	g.topics = append(g.topics, topic)
	r.note("creates the topic %s", topic)
	r.registerChange(topic)
}

func (r *brokerRun) changeQueues() {
	g := r.group
	g.queues = 12 + defaultQueues - g.queuesOf(g.name) // alternates, so that earlier tables recur
	r.note("gives the topic %s %d queues", g, g.queues)
	r.registerChange(g.name)
}

func (r *brokerRun) createLMQ() {
	g, isSettled := r.group, r.group.isSettled(time.Now())
	r.registerTopic(g.lmqTopic(), func(response reply) {
		r.note("registers %s at %s: %s", g.lmqTopic(), response.from, response)
		if response.Frame == nil {
			r.unsettled = time.Now()
		} else if isSettled && response.isOK() && !response.isIsolated() {
			g.lmq = time.Now()
		}
	})
}

// registerChange advances the data version, and registers a topic that has just changed.
func (r *brokerRun) registerChange(topic string) {
	g := r.group
	g.version++
	r.w.observe()
	g.editing = topic
	r.registerTopic(topic, func(response reply) { r.registeredTopic(topic, response) })
	g.editing, g.edited[topic] = "", time.Now()
}

// registerTopic sends an incremental registration, or request 217.
func (r *brokerRun) registerTopic(topic string, each func(reply)) {
	r.w.inTurn(r.registering, func() {
		reg := r.registration()
		reg.Topics = []string{topic}
		f, limit := r.frameOf(reg), r.settings.registerTimeout()
		if g := r.group; g.Uses217 {
			f, limit = rocketmq.RegisterTopic(topic, g.name, g.queuesOf(topic)), callLimit
		}
		if r.runs() && r.isOnline {
			r.queryAll(limit, f, each)
		}
	})
}

// observeLMQ stops expecting the LMQ topic once the group may have left the routes, because nothing registers it again.
func (w *world) observeLMQ(g *group) {
	m := g.master()
	if m == nil || len(m.listings) == 0 || w.restores > 0 || latest(g.changed, w.setBack, m.lastUnreached()).After(g.lmq) {
		g.lmq = time.Time{}
	}
}

// checkTopic: every topic of a live master is routed with its current queues. During faults, checkListed applies instead.
func (w *world) checkTopic(r route, g *group) {
	isLMQ := r.topic == g.lmqTopic() && !g.lmq.IsZero() && g.lmq.Before(r.queried) && r.isUpToDate()
	isRegistered := slices.Contains(g.topics, r.topic) && g.editing != r.topic && g.edited[r.topic].Before(r.queried)
	if g.master() != nil && (isLMQ || isRegistered && g.isSettled(r.queried)) {
		got, want := r.queues[g.name], g.queuesOf(r.topic)
		w.expect(routesTopics, got == [2]int{want, want}, g.name, "%s has %v queues at %s, want %d", &r, got, g, want)
	}
}
