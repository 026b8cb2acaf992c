package fsm

import (
	"errors"
	"fmt"
	"iter"
	"slices"

	"namesrv/fsm/fsmpb"
	"namesrv/fsm/history"
	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

// maxMasterRecordBytes limits the memory of the records that the controller needs to elect masters. Each broker group has
// one record. Any client can create records, and they stay until somebody deletes them. They do not count towards
// [ClusterSettings.MaxTableBytes]. Otherwise, a client could use up that limit with records, and brokers could no longer
// register.
const maxMasterRecordBytes = 16 << 20

// Estimated memory for the controller's record of a broker group, in bytes. Texts are counted separately.
const (
	masterRecordBytes   = 256
	electionMemberBytes = 64

	// reservedAddrBytes is the memory that is counted for each address, even for a shorter one. It is enough for the
	// longest host name with a port. Therefore brokers can change their addresses even when maxMasterRecordBytes is
	// reached.
	reservedAddrBytes = 260
)

func sizeOfMasterRecord(name string, s *masters.Record) int {
	n := masterRecordBytes + len(name) + len(s.Cluster) + idPairBytes*len(s.InSync)
	for _, m := range s.Members {
		n += electionMemberBytes + max(len(m.Addr)+len(m.PendingHost), reservedAddrBytes) + len(m.CheckCode)
	}
	return n
}

// MasterRecord returns the controller's record of a broker group, which contains its members and the elected master. It
// returns nil if there is no record.
func (s *State) MasterRecord(broker string) *masters.Record {
	record, _ := s.masterRecords.Get(broker)
	return record
}

// MasterRecords returns the controller's records of all broker groups, sorted by broker name.
func (s *State) MasterRecords() iter.Seq[*masters.Record] { return s.masterRecords.All() }

// ElectionRules returns the values that decide how masters are elected. They apply to all broker groups.
func (s *State) ElectionRules() masters.Rules {
	return masters.Rules{FirstEpoch: s.firstEpoch, Unclean: s.settings.EnableElectUncleanMaster}
}

// This method returns the controller's record of a broker group if the controller has elected a master for the group.
// It returns nil if there is no such master, or if the option enableControllerInNamesrv is off.
func (s *State) elected(broker string) *masters.Record {
	record := s.MasterRecord(broker)
	if !s.settings.EnableControllerInNamesrv || record == nil || record.Master == 0 {
		return nil
	}
	return record
}

// hasOwnMaster reports whether the registered master of a group works without a controller. If so, ignore the
// controller's record of the group, because any client could have created it.
func (s *State) hasOwnMaster(g *BrokerGroup) bool {
	addr, _ := g.Addr(masterID)
	master := s.RegisteredIn(g, addr)
	return master != nil && master.DataVersion.StateVersion == 0
}

// IsElectedElsewhere reports whether a broker registers as master with an epoch that is higher than that of the
// elected master. This means that another controller has elected the broker.
func (s *State) IsElectedElsewhere(r *Registration) bool {
	record := s.elected(r.Broker)
	return r.ID == masterID && record != nil && r.DataVersion.StateVersion > int64(record.MasterEpoch)
}

// masterCommand changes the controller's record of a broker group.
type masterCommand struct {
	broker string
	change masters.Change
}

func (c masterCommand) apply(s *State, _ uint64) (*State, Result) {
	before := s.MasterRecord(c.broker)
	next, err := c.change.Apply(c.broker, before, s.ElectionRules())
	if refusal, ok := errors.AsType[*masters.Refusal](err); ok {
		return s, Result{Code: refusal.Code, Remark: refusal.Remark}
	}
	if next == before {
		return s, Result{Code: protocol.Success}
	}
	d := s.edit()
	d.putMasterRecord(c.broker, s.withVerified(next))
	if c.addsText() && !d.makeRoom(max(maxMasterRecordBytes, s.masterRecords.Bytes()), c.broker) {
		return s, Result{Code: protocol.SystemError, Remark: fmt.Sprintf("the controller is full: its broker groups would take %d bytes of memory "+
			"and may take %d; delete some with: namesrv controller clean", d.masterRecords.Bytes(), maxMasterRecordBytes)}
	}
	res := Result{Code: protocol.Success, Changed: true}
	if _, isElection := c.change.(masters.Elect); isElection {
		res.Notices = slices.Concat(d.dropOldMaster(next), d.enterNewMaster(next))
	}
	return d.commit(), res
}

// verifyMember verifies the member of the controller that is just registering, see [masters.GroupMember].
func (d *draft) verifyMember(r *Registration) {
	record, found := d.masterRecords.Get(r.Broker)
	if !found {
		return
	}
	isSender := func(m masters.GroupMember) bool { return m.Addr == r.Addr && r.comesFrom(m.PendingHost) }
	if next := record.WithVerified(isSender); next != record {
		d.putMasterRecord(record.Name, next)
	}
}

// addsText reports whether the change can add names or addresses to the records of the controller. Only such changes
// are refused when the records take too much memory. All other changes need little memory, and elections depend on
// them.
func (c masterCommand) addsText() bool {
	switch c.change.(type) {
	case masters.Claim, masters.Join:
		return true
	}
	return false
}

// makeRoom deletes records of the controller until the remaining ones fit into limit bytes. It returns false if that is
// not possible. It deletes only records of groups that never had a master, because this cannot lose messages. It never
// deletes the record of the group that is given last.
func (d *draft) makeRoom(limit int64, except string) bool {
	if d.masterRecords.Bytes() <= limit {
		return true
	}
	for record := range d.base.MasterRecords() {
		if record.Master == 0 && len(record.InSync) == 0 && record.Name != except {
			if d.putMasterRecord(record.Name, nil); d.masterRecords.Bytes() <= limit {
				return true
			}
		}
	}
	return false
}

// putMasterRecord stores the new record of a broker name, or deletes the record if the new one is nil.
func (d *draft) putMasterRecord(broker string, next *masters.Record) {
	if next != nil {
		d.masterRecords.Put(next.Name, next)
		return
	}
	old, _ := d.masterRecords.Get(broker)
	d.next.firstEpoch = max(d.next.firstEpoch, old.MasterEpoch, old.SyncEpoch, old.Switchover.Epoch)
	d.masterRecords.Delete(broker)
}

// dropOldMaster removes the previous master of a broker group from the routes after an election. This master may still
// be running without a connection to the cluster, and messages that it accepts would be lost. It stays if it is the
// only registered broker of the group, because the topics would disappear with it. A master that does not use this
// controller stays, too.
func (d *draft) dropOldMaster(record *masters.Record) []MinIDNotice {
	g, _ := d.groups.Get(record.Name)
	if g == nil || len(g.Addrs) < 2 {
		return nil
	}
	addr, found := g.Addr(masterID)
	if !found || addr == record.MasterAddr() || !record.HasVerified(addr) || d.base.hasOwnMaster(g) {
		return nil
	}
	return d.remove([]*RegisteredBroker{d.base.RegisteredIn(g, addr)})
}

// enterNewMaster gives the newly elected master the broker id 0 in the routes. The broker itself registers with this id
// only when it has changed its role, which takes up to a second. Without enterNewMaster, clients that ask for a route
// in this second would get one without a master, and use it for 30 seconds.
func (d *draft) enterNewMaster(record *masters.Record) []MinIDNotice {
	g, _ := d.groups.Get(record.Name)
	if g == nil || !g.masterless() {
		return nil
	}
	at := slices.IndexFunc(g.Addrs, func(a protocol.BrokerAddr) bool { return a.Addr == record.MasterAddr() })
	if at < 0 || !record.HasVerified(record.MasterAddr()) {
		return nil
	}
	old := d.base.Registered(g.clusters[at], g.Name, record.MasterAddr())
	if old.DataVersion.StateVersion == 0 {
		return nil // the broker does not use the controller, and any client could have created the controller's record of its group
	}
	master, next := *old, g.with(masterID, g.Addrs[at].Addr, g.clusters[at])
	master.ID = masterID
	d.putRegistered(old, &master)
	d.putGroup(next)
	if !d.next.settings.NotifyMinBrokerIDChanged {
		return nil
	}
	return []MinIDNotice{joinNotice(next, master.HAServerAddr)}
}

// ChangeMasterRecord returns the command that changes the controller's record of a broker group. If the change is
// refused, the result has the response code of the [masters.Refusal].
func ChangeMasterRecord(broker string, change masters.Change) Proposal {
	m := &fsmpb.MasterChange{Broker: broker}
	switch c := change.(type) {
	case masters.Claim:
		m.Change = &fsmpb.MasterChange_Claim{Claim: &fsmpb.Claim{Cluster: c.Cluster, Member: storeMember(c.Member)}}
	case masters.Join:
		m.Change = &fsmpb.MasterChange_Join{Join: &fsmpb.Join{Cluster: c.Cluster, Id: c.ID, Addr: c.Addr, MasterEpoch: c.MasterEpoch, FirstEpoch: c.FirstEpoch, Same: c.Same, From: c.From, Host: c.Host}}
	case masters.Sync:
		m.Change = &fsmpb.MasterChange_Sync{Sync: &fsmpb.Sync{Master: c.Master, MasterEpoch: c.MasterEpoch, SyncEpoch: c.SyncEpoch, InSync: c.InSync, Addrs: c.Addrs}}
	case masters.Elect:
		m.Change = &fsmpb.MasterChange_Elect{Elect: storeElect(c)}
	case masters.Plan:
		m.Change = &fsmpb.MasterChange_Plan{Plan: storeElect(masters.Elect(c))}
	case masters.Follow:
		m.Change = &fsmpb.MasterChange_Follow{Follow: &fsmpb.Follow{Master: c.Master, MasterEpoch: c.MasterEpoch, SyncEpoch: c.SyncEpoch, BasedOn: c.BasedOn}}
	case masters.Restart:
		m.Change = &fsmpb.MasterChange_Restart{Restart: &fsmpb.Restart{MasterEpoch: c.MasterEpoch}}
	case masters.Clean:
		m.Change = &fsmpb.MasterChange_Clean{Clean: &fsmpb.Clean{Ids: c.IDs, SyncEpoch: c.SyncEpoch}}
	default:
		panic(fmt.Sprintf("no message for the change %T", change))
	}
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_ReplicaChange{ReplicaChange: m}})
}

func storeElect(c masters.Elect) *fsmpb.Elect {
	return &fsmpb.Elect{Winner: c.Winner, MasterEpoch: c.MasterEpoch, SyncEpoch: c.SyncEpoch, Above: c.Above,
		SteppedDown: c.SteppedDown, Obstacle: c.Obstacle, Had: storeOffsets(c.Had)}
}

func loadElect(m *fsmpb.Elect) masters.Elect {
	return masters.Elect{Winner: m.Winner, MasterEpoch: m.MasterEpoch, SyncEpoch: m.SyncEpoch, Above: m.Above,
		SteppedDown: m.SteppedDown, Obstacle: m.Obstacle, Had: loadOffsets(m.Had)}
}

func loadMasterChange(m *fsmpb.MasterChange) (command, error) {
	c := masterCommand{broker: m.Broker}
	switch {
	case m.GetClaim() != nil:
		c.change = masters.Claim{Cluster: m.GetClaim().Cluster, Member: loadMember(m.GetClaim().Member)}
	case m.GetJoin() != nil:
		join := m.GetJoin()
		c.change = masters.Join{Cluster: join.Cluster, ID: join.Id, Addr: join.Addr, MasterEpoch: join.MasterEpoch, FirstEpoch: join.FirstEpoch, Same: join.Same, From: join.From, Host: join.Host}
	case m.GetSync() != nil:
		sync := m.GetSync()
		c.change = masters.Sync{Master: sync.Master, MasterEpoch: sync.MasterEpoch, SyncEpoch: sync.SyncEpoch, InSync: sync.InSync, Addrs: sync.Addrs}
	case m.GetElect() != nil:
		c.change = loadElect(m.GetElect())
	case m.GetPlan() != nil:
		c.change = masters.Plan(loadElect(m.GetPlan()))
	case m.GetFollow() != nil:
		follow := m.GetFollow()
		c.change = masters.Follow{Master: follow.Master, MasterEpoch: follow.MasterEpoch, SyncEpoch: follow.SyncEpoch, BasedOn: follow.BasedOn}
	case m.GetRestart() != nil:
		c.change = masters.Restart{MasterEpoch: m.GetRestart().MasterEpoch}
	case m.GetClean() != nil:
		c.change = masters.Clean{IDs: m.GetClean().Ids, SyncEpoch: m.GetClean().SyncEpoch}
	default:
		return nil, fmt.Errorf("%w: replica change without a change", ErrBadCommand)
	}
	return c, nil
}

func storeMember(m masters.GroupMember) *fsmpb.GroupMember {
	return &fsmpb.GroupMember{Id: m.ID, Addr: m.Addr, CheckCode: m.CheckCode, Registered: m.Registered, PendingHost: m.PendingHost}
}

func loadMember(m *fsmpb.GroupMember) masters.GroupMember {
	return masters.GroupMember{ID: m.GetId(), Addr: m.GetAddr(), CheckCode: m.GetCheckCode(), Registered: m.GetRegistered(), PendingHost: m.GetPendingHost()}
}

func (sw *snapshotWriter) masterRecords(s *State) {
	for record := range s.MasterRecords() {
		m := &fsmpb.MasterRecord{Broker: record.Name, Cluster: record.Cluster, NextId: record.NextID, Master: record.Master,
			MasterEpoch: record.MasterEpoch, SyncEpoch: record.SyncEpoch, InSync: record.InSync, Inherited: record.Inherited,
			SwitchoverTo: record.Switchover.To, SwitchoverEpoch: record.Switchover.Epoch, Forced: record.Forced,
			Restarted: record.Restarted, Had: storeOffsets(record.Had)}
		for _, member := range record.Members {
			m.Members = append(m.Members, storeMember(member))
		}
		sw.message(&fsmpb.Record{Kind: &fsmpb.Record_MasterRecord{MasterRecord: m}})
	}
}

func (l *loader) addMasterRecord(m *fsmpb.MasterRecord) error {
	record := &masters.Record{Name: m.Broker, Cluster: m.Cluster, NextID: m.NextId, Master: m.Master,
		MasterEpoch: m.MasterEpoch, SyncEpoch: m.SyncEpoch, InSync: m.InSync, Inherited: m.Inherited,
		Switchover: masters.Switchover{To: m.SwitchoverTo, Epoch: m.SwitchoverEpoch}, Forced: m.Forced,
		Restarted: m.Restarted, Had: loadOffsets(m.Had)}
	for _, member := range m.Members {
		record.Members = append(record.Members, loadMember(member))
	}
	if err := l.step(partMasterRecords, record.Name); err != nil {
		return err
	}
	if err := record.Check(); err != nil {
		return fmt.Errorf("replicas of %q: %w", record.Name, err)
	}
	l.d.masterRecords.Put(record.Name, record)
	return nil
}

func (c masterCommand) events(done effect) []*history.Event {
	before, after := done.before.MasterRecord(c.broker), done.after.MasterRecord(c.broker)
	if after != nil && before.IsInSwitchover() != after.IsInSwitchover() {
		e := switchoverEvent(before, after)
		if elect, _ := c.change.(masters.Elect); elect.Obstacle != "" {
			e.Title, e.Detail, e.Why = keptTitle(after), fmt.Sprintf("epoch %d", after.MasterEpoch), elect.Obstacle
		}
		done.nameTopics(e, done.after)
		return []*history.Event{e}
	}
	if after == nil || after.Master == 0 || before != nil && before.Master == after.Master {
		return nil
	}
	e := &history.Event{Kind: history.Broker, Broker: c.broker, Address: after.MasterAddr(), Title: short(after.MasterAddr()) + " was elected master of " + short(c.broker),
		Detail: fmt.Sprintf("epoch %d", after.MasterEpoch), Why: "the group had no master"}
	if before != nil && before.Master != 0 {
		e.Detail, e.Why = fmt.Sprintf("%s → %s, epoch %d", short(before.MasterAddr()), short(after.MasterAddr()), after.MasterEpoch), "the old master was gone, or a program chose another one"
	}
	if _, follows := c.change.(masters.Follow); follows {
		e.Why = "the brokers were in a later epoch: a volume of the name servers was set back, or another controller runs"
	}
	done.nameTopics(e, done.after)
	return []*history.Event{e}
}

// switchoverEvent describes the beginning or the end of a planned change of the master.
func switchoverEvent(before, after *masters.Record) *history.Event {
	e := &history.Event{Kind: history.Broker, Broker: after.Name}
	if after.IsInSwitchover() {
		e.Address = after.AfterSwitchover().MasterAddr()
		e.Title, e.Why = short(e.Address)+" is to become master of "+short(after.Name), "a program chose it"
		e.Detail = short(before.MasterAddr()) + " steps down first"
		return e
	}
	e.Address = after.MasterAddr()
	e.Title = short(e.Address) + " was elected master of " + short(after.Name)
	e.Detail = fmt.Sprintf("%s → %s, epoch %d", short(before.MasterAddr()), short(e.Address), after.MasterEpoch)
	switch {
	case after.Forced:
		e.Why = "the old master did not confirm that it has stepped down: messages may have been lost"
	case after.Master != before.Switchover.To:
		e.Why = fmt.Sprintf("the chosen broker %d was gone, or no longer in sync", before.Switchover.To)
	default:
		e.Why = "the old master has stepped down"
	}
	return e
}

func keptTitle(record *masters.Record) string {
	return short(record.MasterAddr()) + " stays master of " + short(record.Name)
}

// Obstacle returns why the latest switchover that has kept the master of a group did so, or "" if the history does not say.
func (s *State) Obstacle(record *masters.Record) string {
	title := keptTitle(record)
	for _, e := range slices.Backward(s.history.All()) {
		if e.Title == title {
			return e.Why
		}
	}
	return ""
}
