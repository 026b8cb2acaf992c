//go:build system || long

package conformance

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"namesrv/internal/testutil/rocketmq"
)

// roleSource says what decides whether a broker is the master.
type roleSource int

const (
	fromFile roleSource = iota
	fromDLedger
	fromController // an external one
)

// process models a broker, after RocketMQ's BrokerController, TopicConfigManager, SlaveSynchronize and ReplicasManager.
type process struct {
	broker       // identity and data version; the topics are filled in for each registration
	slot   int64 // position in the group

	fileID      int64 // brokerId
	roles       roleSource
	permission  int  // brokerPermission
	split       int  // splitRegistrationSize, or 0
	singleTopic bool // enableSingleTopicRegister

	table    map[string]topic
	mappings []staticTopic

	links links // nil unless the broker is running
	epoch int64 // of the latest election that it knows of
}

type election struct {
	epoch  int64
	master *process
}

// fleet is the brokers and the administrator of one seed.
type fleet struct {
	*trial
	random    *rand.Rand
	processes []*process
	elections map[string]election // by group
	settings  map[string]bool
	halfOpen  map[string]bool // addresses whose host has failed without closing its connections
	hosts     int
	clock     int64
}

func (f *fleet) now() int64 {
	f.clock++
	return f.clock
}

func (f *fleet) newAddr() string {
	f.hosts++
	return fmt.Sprintf("239.2.%d.%d:10911", f.seed%256, f.hosts)
}

// running returns the running brokers for which keep is true.
func (f *fleet) running(keep func(*process) bool) []*process {
	return slices.DeleteFunc(slices.Clone(f.processes), func(p *process) bool { return p.links == nil || !keep(p) })
}

func (f *fleet) masters(cluster string) []*process {
	return f.running(func(p *process) bool { return p.id == 0 && p.cluster == cluster })
}

func (f *fleet) eventOf(p *process, q request, what string) event {
	e := event{request: q, from: p.broker, table: map[string]bool{}, deletes: f.settings[deletesTopics]}
	e.text = fmt.Sprintf("%s/%s %s id %d: %s", p.cluster, p.name, p.addr, p.id, what)
	for name := range p.table {
		e.table[name] = true
	}
	return e
}

func (f *fleet) tell(p *process, q request, what string) { f.send(p.links, f.eventOf(p, q, what)) }

// administer sends the request of a tool. The group is "" unless the request is about one.
func (f *fleet) administer(group string, q request) {
	text := fmt.Sprintf("tool: %d %v %s", q.code, q.fields, q.body)
	f.send(f.tools.onePeer(f.random.IntN(3)), event{request: q, from: broker{name: group}, text: text})
}

func (f *fleet) eraseDisk(p *process) {
	p.data, p.mappings = version{Timestamp: f.now()}, nil
	p.table = map[string]topic{
		rocketmq.BuiltInTopic: {name: rocketmq.BuiltInTopic, read: 1, write: 1, perm: 6},
		"TBW102":              {name: "TBW102", read: 8, write: 8, perm: 7},
	}
}

func (f *fleet) start(p *process) {
	p.links, p.epoch, p.id = connect(f.t, f.sides), 0, p.fileID
	if f.seed%2 == 0 { // as behind a load balancer
		p.links = p.links.onePeer(f.random.IntN(3))
	}
	switch p.roles {
	case fromDLedger:
		p.id = -1
	case fromController:
		if f.elections[p.name].master == nil {
			f.elect(p)
		}
		f.learnRole(p)
	}
	f.registerAll(p)
}

func (f *fleet) stop(p *process) {
	f.tell(p, p.unregister(), "unregisters")
	p.links.close()
	p.links = nil
}

// kill ends a broker without an unregistration. Only its removal shows that the servers have noticed, so a broker that
// some server would keep is stopped instead.
func (f *fleet) kill(p *process) {
	apache := f.pairs[0].apacheNow
	isRouted := apache.routes(p.broker) && apache[fact{kind: clusterFact, group: p.name}] == p.cluster
	if !isRouted || f.halfOpen[p.addr] {
		f.stop(p)
		return
	}
	f.disconnect(p.links, f.eventOf(p, request{}, "is killed"))
	p.links = nil
}

func (f *fleet) losePower(p *process) { p.links, f.halfOpen[p.addr] = nil, true }

func (f *fleet) elect(p *process) { f.elections[p.name] = election{f.elections[p.name].epoch + 1, p} }

// learnRole applies the latest election to a broker, which does not register yet.
func (f *fleet) learnRole(p *process) {
	latest := f.elections[p.name]
	if p.roles == fromFile || p.epoch == latest.epoch {
		return
	}
	p.epoch, p.id = latest.epoch, p.slot+1
	if latest.master == p {
		p.id = 0
	}
	if p.roles == fromController {
		f.nextVersion(p)
	}
}

func (f *fleet) nextVersion(p *process) {
	p.data = version{Timestamp: f.now(), Counter: p.data.Counter + 1}
	if p.roles == fromController {
		p.data.State = p.epoch
	}
}

// visible applies brokerPermission to a topic.
func (p *process) visible(t topic) topic {
	if p.permission != 6 {
		t.perm &= p.permission
	}
	return t
}

func (f *fleet) registerAll(p *process) {
	var rest []topic
	for _, name := range slices.Sorted(maps.Keys(p.table)) {
		rest = append(rest, p.visible(p.table[name]))
	}
	for {
		if p.split > 0 && p.ordinal == vNew { // 5.3.3 gives each part a new version, without the epoch
			f.nextVersion(p)
			p.data.State = 0
		}
		if p.split == 0 || len(rest) < p.split {
			f.register(p, rest, p.mappings)
			return
		}
		f.register(p, rest[:p.split], nil)
		rest = rest[p.split:]
	}
}

func (f *fleet) register(p *process, topics []topic, mappings []staticTopic) {
	p.topics, p.statics = topics, mappings
	what := fmt.Sprintf("registers version %v, acting %q, zone %q: %v %v", p.data, p.acting, p.zone, topics, mappings)
	f.tell(p, p.register(), what)
}

func (f *fleet) forget(p *process, name string) {
	if _, has := p.table[name]; !has {
		return
	}
	delete(p.table, name)
	if name == f.static {
		p.mappings = nil
	}
	f.nextVersion(p)
}

func routeTopic(group string, t topic) request {
	q := query(registerTopic, "topic", t.name)
	q.body = mustJSON(map[string]any{"brokerDatas": []any{}, "queueDatas": []any{map[string]any{
		"brokerName": group, "readQueueNums": t.read, "writeQueueNums": t.write, "perm": t.perm, "topicSysFlag": t.sys,
	}}})
	return q
}
