package simulator

import (
	"slices"
	"strconv"
	"time"

	"namesrv/internal/rocketmq"
)

// A broker in controller mode, as in RocketMQ's ReplicasManager. It has no messages: a slave is in sync while it reaches the
// master of its epoch, and has got its address.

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
	syncEpoch  int
	copied     map[int]time.Time // when each slave has last copied from this master
}

func (r *brokerRun) identity() rocketmq.Replica {
	return rocketmq.Replica{Cluster: cluster, Group: r.group.name, Addr: r.addr, ID: r.id}
}

// joinController returns when the broker knows its master, or false if the process has ended.
func (r *brokerRun) joinController() bool {
	for !r.tryToJoin() {
		if !r.sleep(5 * time.Second) {
			return false
		}
	}
	r.every(time.Second, time.Second, r.beat)
	r.every(time.Second, time.Second, r.reportSlaves)
	r.every(3*time.Second, 5*time.Second, r.askForMaster)
	r.every(3*time.Second, 10*time.Second, r.findLeader)
	return true
}

func (r *brokerRun) tryToJoin() bool {
	if r.findLeader(); r.controller == nil || r.id == 0 && !r.claimID() {
		return false
	}
	answer := r.call(r.controller, r.identity().Register())
	if !answer.isOK() {
		return false
	}
	r.follow(answer.Frame)
	if r.beat(); r.epoch == 0 {
		r.askForElection()
	}
	return r.epoch > 0
}

func (r *brokerRun) findLeader() {
	for _, p := range r.available {
		answer := r.call(p, r.identity().Request(rocketmq.CodeControllerMetadata))
		for _, leader := range r.w.peers {
			if answer.isOK() && answer.Fields["controllerLeaderAddress"] == leader.addr(clientPort).String() {
				r.controller = leader
				return
			}
		}
	}
}

func (r *brokerRun) claimID() bool {
	wish := r.identity()
	if answer := r.call(r.controller, wish.Request(rocketmq.CodeNextReplicaID)); answer.isOK() {
		if wish.ID, _ = strconv.Atoi(answer.Fields["nextBrokerId"]); r.call(r.controller, wish.Claim()).isOK() {
			r.id = wish.ID
		}
	}
	return r.id != 0
}

func (r *brokerRun) beat() { r.tellAll(r.identity().Heartbeat(r.epoch, 0, heartbeatTimeout)) }

func (r *brokerRun) askForElection() {
	if answer := r.call(r.controller, r.identity().Elect(false)); answer.isOK() || answer.Frame != nil && answer.Code == masterStays {
		r.follow(answer.Frame)
	}
}

func (r *brokerRun) askForMaster() {
	switch answer := r.call(r.controller, r.identity().Info()); {
	case answer.isOK() && answer.Fields["masterBrokerId"] == "":
		r.askForElection()
	case answer.isOK():
		r.follow(answer.Frame)
	case answer.Frame != nil && answer.Code == groupUnknown:
		r.call(r.controller, r.identity().Register())
	}
}

// follow takes the role that an answer or a notice names, if its epoch is new.
func (r *brokerRun) follow(f *rocketmq.Frame) {
	e, err := rocketmq.ElectedIn(f)
	if err != nil || e.Master == 0 {
		return
	}
	if epoch, err := strconv.Atoi(f.Fields["syncStateSetEpoch"]); err == nil {
		e.SyncEpoch = epoch
	}
	r.w.checkOneMaster(r.group, e)
	if e.Epoch >= r.epoch && e.Master == r.id && e.SyncEpoch > r.syncEpoch {
		r.inSync, r.syncEpoch = e.InSync, e.SyncEpoch
	}
	if e.Epoch <= r.epoch {
		return
	}
	if e.Master != r.masterID {
		r.copiesFrom = ""
	}
	r.epoch, r.masterID, r.role, r.copied = e.Epoch, e.Master, r.id, make(map[int]time.Time)
	if e.Master == r.id {
		r.role = 0
	}
	r.note("has the ID %d in epoch %d", r.role, r.epoch)
	r.w.spawn(r.register)
}

// reportSlaves tells the controller when the brokers in sync with a master have changed.
func (r *brokerRun) reportSlaves() {
	if r.role != 0 {
		return
	}
	inSync := []int{r.id}
	for _, b := range r.group.brokers {
		if b.isAlive() && b.run.epoch == r.epoch && b.run.copiesFrom == r.addr && r.w.net.Linked(b.host, r.host) {
			r.copied[b.id] = time.Now()
		}
		if time.Since(r.copied[b.id]) < maxLag {
			inSync = append(inSync, b.id)
		}
	}
	if slices.Sort(inSync); slices.Equal(inSync, r.inSync) {
		return
	}
	before := r.syncEpoch
	if !r.call(r.controller, r.identity().InSync(r.epoch, before, inSync...)).isOK() {
		r.sleep(4 * time.Second)
	} else if r.syncEpoch == before {
		r.inSync, r.syncEpoch = inSync, before+1
	}
}
