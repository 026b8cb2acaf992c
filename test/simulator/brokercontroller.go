package simulator

import (
	"slices"
	"strconv"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// A broker in controller mode, as in RocketMQ's ReplicasManager. A master stores one message a second. A slave copies
// it at once if it reaches the master of its epoch, has got its address, and finds its place in that log.

const (
	heartbeatTimeout = 10 * time.Second
	maxLag           = 15 * time.Second // a slave that has not copied for this long leaves the sync state set

	masterStays, groupUnknown = 2011, 2008 // response codes
)

// replica is what a broker knows from the controller.
type replica struct {
	controller *peer // the leader
	epoch      int
	masterID   int
	inSync     []int // only at the master
	proposed   []int // slaves that this master has asked to add, and therefore already waits for
	syncEpoch  int
	isChanging bool              // a role change is waiting for a registration
	copied     map[int]time.Time // when each slave has last copied from this master
}

// stepDown is the last planned step-down of a master. The broker then acknowledges all its messages, even those that no
// slave has copied.
type stepDown struct {
	by  *brokerRun
	at  time.Time
	log logEnd
}

func (r *brokerRun) identity() rocketmq.GroupMember {
	return rocketmq.GroupMember{Cluster: cluster, Group: r.group.name, Addr: r.addr, ID: r.id}
}

// joinController returns when the broker knows its master, or false if the process has ended.
func (r *brokerRun) joinController() bool {
	if !r.retry(r.tryToRegister) {
		return false
	}
	r.every(3*time.Second, 10*time.Second, r.findLeader)
	if r.settings.BeatsEarly {
		r.every(time.Second, time.Second, r.beat)
	}
	if !r.retry(r.tryToGetRole) {
		return false
	}
	if !r.settings.BeatsEarly {
		r.every(time.Second, time.Second, r.beat)
	}
	r.every(time.Second, time.Second, r.storeMessage)
	r.every(time.Second, time.Second, r.reportSlaves)
	r.every(3*time.Second, 5*time.Second, r.queryForMaster)
	return true
}

// retry repeats a step of the start until it succeeds. It returns false if the process has ended.
func (r *brokerRun) retry(try func() bool) bool {
	for !try() {
		if !r.sleep(5 * time.Second) {
			return false
		}
	}
	return true
}

func (r *brokerRun) tryToRegister() bool {
	if r.findLeader(); r.controller == nil || r.id == 0 && !r.claimID() {
		return false
	}
	response := r.call(r.controller, r.identity().Register())
	if !response.isOK() {
		return false
	}
	r.follow(response.Frame)
	return true
}

func (r *brokerRun) tryToGetRole() bool {
	if r.beat(); r.epoch == 0 {
		r.queryForElection()
	}
	return r.epoch > 0
}

func (r *brokerRun) findLeader() {
	for _, p := range r.available {
		response := r.call(p, r.identity().Request(rocketmq.CodeControllerMetadata))
		for _, leader := range r.w.peers {
			if response.isOK() && response.Fields["controllerLeaderAddress"] == leader.addr(clientPort).String() {
				r.controller = leader
				return
			}
		}
	}
}

func (r *brokerRun) claimID() bool {
	wish := r.identity()
	if response := r.call(r.controller, wish.Request(rocketmq.CodeNextReplicaID)); response.isOK() {
		if wish.ID, _ = strconv.Atoi(response.Fields["nextBrokerId"]); r.call(r.controller, wish.Claim()).isOK() {
			r.id = wish.ID
		}
	}
	return r.id != 0
}

func (r *brokerRun) beat() {
	r.tellAll(r.identity().Heartbeat(r.log.end().epoch, r.log.offset, heartbeatTimeout))
}

func (r *brokerRun) queryForElection() {
	if response := r.call(r.controller, r.identity().Elect(false)); response.isOK() || response.Frame != nil && response.Code == masterStays {
		r.follow(response.Frame)
	}
}

func (r *brokerRun) queryForMaster() {
	switch response := r.call(r.controller, r.identity().Info()); {
	case response.isOK() && response.Fields["masterBrokerId"] == "":
		if epoch, _ := strconv.Atoi(response.Fields["masterEpoch"]); epoch > r.epoch {
			r.queryForElection()
		}
	case response.isOK():
		r.follow(response.Frame)
	case response.Frame != nil && response.Code == groupUnknown:
		r.call(r.controller, r.identity().Register())
	}
}

// follow takes the role that a response names, if its epoch is new.
func (r *brokerRun) follow(f *rocketmq.Frame) {
	if e, ok := electedIn(f); ok {
		r.w.checkOneMaster(r.group, e)
		r.takeRole(e)
	}
}

// obey is like follow, for a notice. A notice to a live master can also be the first step of a planned move, which names
// a successor that is not elected yet.
func (r *brokerRun) obey(f *rocketmq.Frame) {
	e, ok := electedIn(f)
	if !ok {
		return
	}
	if r.role == 0 && e.Master != r.id && r.epoch == r.group.epoch && e.Epoch > r.epoch {
		r.group.stepDown = stepDown{r, time.Now(), r.log.end()}
	}
	r.w.checkOneMaster(r.group, e)
	r.takeRole(e)
}

func electedIn(f *rocketmq.Frame) (e rocketmq.Elected, ok bool) {
	e, err := rocketmq.ElectedIn(f)
	if epoch, err := strconv.Atoi(f.Fields["syncStateSetEpoch"]); err == nil {
		e.SyncEpoch = epoch
	}
	return e, err == nil && e.Master != 0
}

// takeRole changes the role at once, but returns only after a running registration. Further changes wait meanwhile.
func (r *brokerRun) takeRole(e rocketmq.Elected) {
	for r.isChanging {
		if !r.sleep(10 * time.Millisecond) {
			return
		}
	}
	if e.Epoch >= r.epoch && e.Master == r.id && e.SyncEpoch > r.syncEpoch {
		r.inSync, r.syncEpoch = e.InSync, e.SyncEpoch
	}
	if e.Epoch <= r.epoch {
		return
	}
	if e.Master != r.masterID {
		r.copiesFrom = ""
	}
	r.epoch, r.masterID, r.role = e.Epoch, e.Master, r.id
	r.copied, r.proposed = make(map[int]time.Time), nil
	if e.Master == r.id {
		r.w.checkInSync(r)
		r.w.checkNewEpoch(r)
		r.role = 0
		r.log.begin(e.Epoch)
	}
	r.note("has the ID %d in epoch %d", r.role, r.epoch)
	r.isChanging = true
	r.w.inTurn(r.registering, func() {})
	r.isChanging = false
	r.w.spawn(r.register)
}

// storeMessage acknowledges a message if all slaves in sync have copied it.
func (r *brokerRun) storeMessage() {
	if r.role != 0 || !r.isOnline {
		return
	}
	r.log.offset++
	isReplicated := true
	for _, b := range r.group.brokers {
		isConnected := b.isAlive() && b.run.copiesFrom == r.addr && r.w.net.Linked(b.host, r.host)
		if isConnected && b.run.epoch == r.epoch && b.log.findsPlaceIn(r.log) {
			b.log, r.copied[b.id] = r.log, time.Now()
		} else if b != r.broker && r.waitsFor(b) {
			isReplicated = false
		}
	}
	if isReplicated && r.group.acked.isBefore(r.log.end()) {
		r.group.acked = r.log.end()
	}
}

func (r *brokerRun) waitsFor(slave *broker) bool {
	return slices.Contains(r.inSync, slave.id) || slices.Contains(r.proposed, slave.id)
}

// reportSlaves tells the controller when the brokers in sync with a master have changed.
func (r *brokerRun) reportSlaves() {
	if r.role != 0 {
		return
	}
	inSync := []int{r.id}
	for _, b := range r.group.brokers {
		isRecent := time.Since(r.copied[b.id]) < maxLag
		if b != r.broker && isRecent && (b.log.end() == r.log.end() || r.waitsFor(b)) {
			inSync = append(inSync, b.id)
		}
	}
	if slices.Sort(inSync); slices.Equal(inSync, r.inSync) {
		return
	}
	before := r.syncEpoch
	r.proposed = append(r.proposed, inSync...)
	if !r.call(r.controller, r.identity().InSync(r.epoch, before, inSync...)).isOK() {
		r.sleep(4 * time.Second)
	} else if r.syncEpoch == before {
		r.inSync, r.syncEpoch, r.proposed = inSync, before+1, nil
	}
}
