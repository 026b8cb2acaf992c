//go:build system || long

package conformance

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
)

const deletesTopics = "deleteTopicWithBrokerRegistration"

var switches = []string{deletesTopics, "supportActingMaster", "orderMessageEnable", "returnOrderTopicConfigToBroker"}

func pick[T any](f *fleet, values ...T) T { return values[f.random.IntN(len(values))] }

// newFleet creates one or two groups of up to three brokers, and resets the servers' settings and KV entries.
func newFleet(tr *trial) *fleet {
	f := &fleet{
		trial: tr, random: rand.New(rand.NewPCG(tr.seed, 0)),
		elections: map[string]election{}, settings: map[string]bool{}, halfOpen: map[string]bool{},
	}
	for _, key := range switches {
		f.prepare(f.set(key, pick(f, false, false, true)))
	}
	f.prepare(put(orderNamespace, "T", "a:1"))
	for _, name := range f.groups[:pick(f, 1, 2)] {
		shared := process{permission: 6, roles: pick(f, fromFile, fromDLedger, fromController)}
		shared.name, shared.cluster, shared.timeoutMS = name, pick(f, "C", "C", "D"), 600_000
		f.chooseOptions(&shared)
		for slot := range pick[int64](f, 1, 2, 2, 3) {
			p := shared
			p.slot, p.fileID, p.addr = slot, slot, f.newAddr()
			f.eraseDisk(&p)
			f.processes = append(f.processes, &p)
		}
	}
	return f
}

func (f *fleet) set(key string, value bool) request {
	f.settings[key] = value
	return configure(fmt.Sprintf("%s=%t", key, value))
}

func (f *fleet) chooseOptions(p *process) {
	p.ordinal, p.compressed = pick(f, vBefore5, vNew, vNewest, vNewest), pick(f, false, false, true)
	p.acting, p.zone = pick(f, "false", "true"), pick(f, "", "", "z1", "Z1", "z2")
	p.split, p.singleTopic = pick(f, 0, 0, 0, 0, 2, 3), pick(f, false, false, true)
	if p.roles == fromController || p.mappings != nil {
		p.ordinal = max(p.ordinal, vNew)
	}
	if p.ordinal < v5 {
		p.acting, p.zone, p.split, p.singleTopic = "", "", 0, false
	}
}

// step is something that happens to a running broker, its group or its cluster.
type step struct {
	weight int
	take   func(*fleet, *process)
}

var usualSteps = []step{
	{8, (*fleet).registerAll},
	{8, (*fleet).updateTopic},
	{3, (*fleet).failOver},
	{2, (*fleet).learnRole},
	{3, (*fleet).copyFromMaster},
}

// Each seed uses about half of the optional steps, so that rare combinations get long runs.
var optionalSteps = []step{
	{3, (*fleet).stop},
	{1, func(f *fleet, p *process) { pick(f, f.kill, f.losePower, f.losePower)(p) }},
	{2, restartAfter(func(*fleet, *process) {})},
	{1, restartAfter((*fleet).eraseDisk)},
	{2, restartAfter((*fleet).chooseOptions)},
	{1, restartAfter(func(f *fleet, p *process) { p.addr = f.newAddr() })},
	{1, restartAfter(func(f *fleet, p *process) { p.fileID = pick[int64](f, 0, 1) })},
	{1, restartAfter(func(f *fleet, p *process) { p.cluster = pick(f, clusterNames...) })},
	{1, restartAfter((*fleet).toggleControllerMode)},
	{1, func(f *fleet, p *process) { f.tell(p, p.beat(), "sends a heartbeat") }},
	{2, func(f *fleet, p *process) { f.tell(p, p.query(p.data), fmt.Sprint("queries version ", p.data)) }},
	{1, (*fleet).changePermission},
	{2, (*fleet).mapStaticTopic},
	{2, (*fleet).deleteFromCluster},
	{2, func(f *fleet, p *process) { f.forget(p, f.anyTopic()) }},
	{1, func(f *fleet, _ *process) { f.administer("", query(deleteTopic, "topic", f.anyTopic())) }},
	{1, func(f *fleet, p *process) { f.administer(p.name, routeTopic(p.name, f.newTopic())) }},
	{3, func(f *fleet, p *process) {
		f.administer(p.name, query(pick(f, wipeWrite, wipeWrite, addWrite), "brokerName", p.name))
	}},
	{2, func(f *fleet, _ *process) {
		f.administer("", pick(f, put(orderNamespace, "T", pick(f, "a:4", "a:4;b:8", "")), remove(orderNamespace, "T")))
	}},
	{1, func(f *fleet, _ *process) { f.administer("", f.set(pick(f, switches...), pick(f, false, true))) }},
}

func (f *fleet) play(count int) {
	defer f.finish()
	var steps []step
	for i, s := range slices.Concat(usualSteps, optionalSteps) {
		if i < len(usualSteps) || pick(f, false, true) {
			steps = append(steps, slices.Repeat([]step{s}, s.weight)...)
		}
	}
	for ; count > 0 && !f.hasEnded; count-- {
		if p := pick(f, f.processes...); p.links == nil {
			f.start(p)
		} else {
			pick(f, steps...).take(f, p)
		}
	}
}

func restartAfter(change func(*fleet, *process)) func(*fleet, *process) {
	return func(f *fleet, p *process) {
		pick(f, f.stop, f.stop, f.stop, f.losePower)(p)
		change(f, p)
		f.start(p)
	}
}

// toggleControllerMode changes enableControllerMode. A file written for that mode has no brokerId, which defaults to 0.
func (f *fleet) toggleControllerMode(p *process) {
	if p.roles == fromController {
		p.roles, p.fileID = fromFile, 0
		f.nextVersion(p)
	} else if p.roles == fromFile && p.ordinal >= v5 {
		p.roles = fromController
	}
}

// failOver elects a broker. The group's members learn of it in any order, and some only later.
func (f *fleet) failOver(p *process) {
	if p.roles == fromFile {
		return
	}
	f.elect(p)
	group := f.running(func(other *process) bool { return other.name == p.name })
	for _, i := range f.random.Perm(len(group)) {
		if pick(f, true, true, true, false) {
			f.learnRole(group[i])
			f.registerAll(group[i])
		}
	}
}

// copyFromMaster copies the topics to a slave, but not the static mappings.
func (f *fleet) copyFromMaster(p *process) {
	for _, master := range f.masters(p.cluster) {
		if master.name != p.name || p.id == 0 || p.data == master.data {
			continue
		}
		p.table, p.data = maps.Clone(master.table), master.data
		if _, isStatic := p.table[f.static]; !isStatic {
			p.mappings = nil
		}
		if p.ordinal == vNewest {
			f.nextVersion(p)
		}
	}
}

func (f *fleet) changePermission(p *process) {
	p.permission = pick(f, 6, 6, 4, 2)
	f.nextVersion(p)
	f.registerAll(p)
}

func (f *fleet) anyTopic() string {
	return pick(f, "T", pick(f, userTopics...), pick(f, f.static, lightTopic))
}

func (f *fleet) newTopic() topic {
	return topic{f.anyTopic(), pick(f, 4, 8), pick(f, 1, 4), pick(f, 6, 6, 6, 4, 2), pick(f, 0, 0, 0, 1, 2)}
}

// updateTopic is "mqadmin updateTopic -b".
func (f *fleet) updateTopic(p *process) {
	if p.id != 0 {
		return
	}
	t := f.newTopic()
	if t.name != lightTopic {
		p.table[t.name] = t
		t = p.visible(t)
		f.nextVersion(p)
	}
	switch {
	case p.singleTopic:
		f.tell(p, routeTopic(p.name, t), fmt.Sprint("registers the single topic ", t))
	case t.name == f.static:
		f.register(p, []topic{t}, p.mappings)
	default:
		f.register(p, []topic{t}, nil)
	}
}

// mapStaticTopic is "mqadmin updateStaticTopic -c".
func (f *fleet) mapStaticTopic(p *process) {
	t, epoch := topic{name: f.static, read: 4, write: 4, perm: 6}, f.now()
	masters := f.masters(p.cluster)
	for _, master := range masters {
		if master.ordinal < v5 {
			continue
		}
		master.table[t.name] = t
		// The tool assigns queues to groups, so rival masters get the same one.
		queue := slices.IndexFunc(masters, func(other *process) bool { return other.name == master.name })
		master.mappings = []staticTopic{{topic: t.name, epoch: epoch, ids: map[string]int{fmt.Sprint(queue): 0}}}
		f.nextVersion(master)
		f.register(master, []topic{master.visible(t)}, master.mappings)
	}
}

// deleteFromCluster is "mqadmin deleteTopic -c".
func (f *fleet) deleteFromCluster(p *process) {
	name := f.anyTopic()
	for _, master := range f.masters(p.cluster) {
		f.forget(master, name)
	}
	f.administer("", query(deleteTopic, "topic", name, "clusterName", p.cluster))
}
