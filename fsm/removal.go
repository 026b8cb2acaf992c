package fsm

import (
	"maps"
	"slices"

	"namesrv/remoting/protocol"
)

// Removal names a registration that is to be removed, because its broker has unregistered or no longer sends
// heartbeats.
type Removal struct {
	Key      string // identifies the broker; made by [Key]
	LogIndex uint64 // [RegisteredBroker.LogIndex] at the time of the decision to remove the registration
	Why      string // reason for the history, such as "last connection closed"

	millis int64 // see [Removal.Backdated]
}

// apply removes registrations, except those of brokers that have registered again since the removal was decided.
func (list removeCommand) apply(s *State, _ uint64) (*State, Result) {
	var brokers []*RegisteredBroker
	seen := make(map[string]struct{}, len(list))
	for _, r := range list {
		if _, twice := seen[r.Key]; twice {
			continue
		}
		seen[r.Key] = struct{}{}
		if l := s.RegisteredByKey(r.Key); l != nil && l.LogIndex == r.LogIndex {
			brokers = append(brokers, l)
		}
	}
	d := s.edit()
	notices := d.remove(brokers)
	return d.commit(), Result{Code: protocol.Success, Count: len(brokers), Changed: len(brokers) > 0, Notices: notices}
}

// remove removes registrations. It returns the notifications that must be sent because the smallest broker id of a
// broker group has changed. A group that loses its last address also loses all its queue entries. If a group loses its
// master, and a slave may act as the master, the topics of the group lose the write permission.
func (d *draft) remove(brokers []*RegisteredBroker) (notices []MinIDNotice) {
	lost := make(map[string]map[int64]bool) // removed broker ids by broker name
	for _, l := range brokers {
		d.dropRegistered(l)
		if lost[l.Broker] == nil {
			lost[l.Broker] = make(map[int64]bool)
		}
		lost[l.Broker][l.ID] = true
	}
	var gone []*BrokerGroup
	var masterless []string
	for _, name := range slices.Sorted(maps.Keys(lost)) {
		before, _ := d.groups.Get(name)
		g := before.without(func(a protocol.BrokerAddr) bool { return lost[name][a.ID] })
		if len(g.Addrs) == 0 {
			d.groups.Delete(name)
			gone = append(gone, before)
			continue
		}
		g.Addrs, g.clusters = slices.Clone(g.Addrs), slices.Clone(g.clusters) // free the room of the removed members
		d.putGroup(g)
		if g.Acting && g.masterless() {
			masterless = append(masterless, name)
		}
		if g.Acting && g.MinID() != before.MinID() && d.next.settings.NotifyMinBrokerIDChanged {
			notices = append(notices, MinIDNotice{
				Broker:      name,
				MinID:       g.MinID(),
				MinAddr:     g.Addrs[0].Addr,
				OfflineAddr: before.Addrs[0].Addr,
				Recipients:  addresses(g.Addrs),
			})
		}
	}
	d.stopWrites(masterless)
	for i, entries := range d.sweep(gone) {
		g := gone[i]
		d.forgetDroppedList(g.Name)
		d.loseEntries(g, entries, (*QueueEntry).declared)
		d.recordStop(g)
		delete(d.moved, g.Name) // deleting the whole index entry is faster than removing the topics from it one by one
		d.index.Delete(g.Name)
	}
	return notices
}

// stopWrites removes the write permission from all topics of several broker groups. It copies each topic only once. With
// one copy for each group, a single log entry could need gigabytes, and no peer could apply it.
func (d *draft) stopWrites(brokers []string) {
	if len(brokers) == 0 {
		return
	}
	sources, lists := make(map[string]*entrySource), make(queueLists)
	for _, broker := range brokers {
		sources[broker] = d.entriesOf(d.base.BrokerGroup(broker).Name)
	}
	for name := range d.base.topicsWith(brokers) {
		t := d.topic(name)
		queues := lists.changed(t.Queues, nil, func() []*QueueEntry { return readOnlyQueues(t.Queues, sources) })
		if queues != nil {
			d.replaceTopic(t, &Topic{Name: t.Name, Queues: queues, Mappings: t.Mappings})
		}
	}
	for _, broker := range brokers {
		sources[broker].keep()
	}
}

// readOnlyQueues returns a copy of a list of queue entries in which the brokers in sources have no write permission. It
// returns nil if none of them has this permission.
func readOnlyQueues(queues []*QueueEntry, sources map[string]*entrySource) (changed []*QueueEntry) {
	for i, e := range queues {
		if e.Settings.Perm&protocol.PermWrite == 0 || sources[e.Broker] == nil {
			continue
		}
		if changed == nil {
			changed = slices.Clone(queues)
		}
		settings := e.Settings
		settings.Perm = withoutWrite(settings.Perm)
		changed[i] = sources[e.Broker].get(e.Declared, settings, e.Traits)
	}
	return changed
}

// joinNotice returns the notification that is sent when a registration has changed the smallest broker id of a broker
// group. All members get it, except the broker that now has the smallest id. If this broker is the only member, it gets
// the notification itself.
func joinNotice(g *BrokerGroup, haAddr string) MinIDNotice {
	recipients := g.Addrs
	if len(recipients) > 1 {
		recipients = recipients[1:]
	}
	return MinIDNotice{
		Broker:     g.Name,
		MinID:      g.MinID(),
		MinAddr:    g.Addrs[0].Addr,
		HAAddr:     haAddr,
		Recipients: addresses(recipients),
	}
}

// maxRecipients is how many brokers of a group get a notification about its smallest broker id. Real groups have fewer
// than ten members. The limit saves memory, because every peer keeps some hundred notifications.
// Brokers that get no notification still learn the smallest id, because they regularly ask for the members of their
// group.
const maxRecipients = 64

func addresses(members []protocol.BrokerAddr) []string {
	members = members[:min(len(members), maxRecipients)]
	addrs := make([]string, len(members))
	for i, m := range members {
		addrs[i] = m.Addr
	}
	return addrs
}
