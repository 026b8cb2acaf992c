package controller

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"testing/synctest"

	"namesrv/fsm"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// This file models RocketMQ 5.5 brokers with allAckInSyncStateSet=true, for the search in search_test.go.

const none = -1 // in place of the index of a broker

var modelAddrs = []string{"127.0.1.1:10911", "127.0.1.2:10911", "127.0.1.3:10911"}

// epochStart is a line of a broker's epoch file. start counts messages.
type epochStart struct{ epoch, start int32 }

// modelBroker is a machine. Its slices must not change in place.
type modelBroker struct {
	id     int64  // in brokerIdentity, or 0
	log    string // one letter per message
	hidden string // the commitlog on a volume that is not mounted
	epochs []epochStart

	isUp       bool // its process exists
	isRunning  bool // it has a role
	isRetired  bool // it never starts again
	isListed   bool // in the routes
	hasCrashed bool // its connections have not been closed
	hasLost    bool // its log has been damaged

	wasNeverMissed bool // it has started before its timeout, because a restart of the peers has renewed that

	idle      int // ticks until it may start, or repeats its request for a role
	conn      uint64
	epoch     int32
	master    int  // index of the broker that it copies or is, or none
	isCopying bool // it has compared its epochs with its master's
	isInSync  bool // its master waits for it
}

// offsetOf returns the end of a log. Messages have different sizes, so that a replaced tail can be longer or shorter
// than what has replaced it.
func offsetOf(log string) (offset int64) {
	for _, message := range log {
		offset += []int64{100, 130, 110, 120, 105}[message-'a']
	}
	return offset
}

// append gives up a volume that is not mounted. Mounting it now would damage the log once more.
func (b *modelBroker) append(message string) { b.log, b.hidden = b.log+message, "" }

func (b *modelBroker) lastEpoch() int32 {
	if len(b.epochs) == 0 {
		return -1
	}
	return b.epochs[len(b.epochs)-1].epoch
}

// file adds an epoch, unless it begins where the last one did.
func (b *modelBroker) file(e epochStart) {
	if n := len(b.epochs); n == 0 || b.epochs[n-1].epoch < e.epoch && b.epochs[n-1].start < e.start {
		b.epochs = append(b.epochs[:n:n], e)
	}
}

func (b *modelBroker) endOfEpoch(i int) int32 {
	if i+1 < len(b.epochs) {
		return b.epochs[i+1].start
	}
	return int32(len(b.log))
}

// InvokeSync serves the peer's requests to a broker.
func (w *world) InvokeSync(_ context.Context, addr string, cmd *protocol.Command) (*protocol.Command, error) {
	i := slices.Index(modelAddrs, addr)
	b, res := &w.brokers[i], protocol.NewResponse(protocol.Success, "")
	hasAskedForRole := b.isRunning || b.idle > 0
	switch {
	case !b.isUp || !hasAskedForRole: // only then does its port open
		return nil, errors.New("refused")
	case cmd.Code == protocol.GetBrokerEpochCache:
		const format = `{"brokerName":"a","maxOffset":%d,"epochList":[{"epoch":%d}]}`
		res.Body = fmt.Appendf(nil, format, offsetOf(b.log), max(b.lastEpoch(), 0))
	case cmd.Code == protocol.NotifyBrokerRoleChanged:
		w.mu.Lock()
		defer w.mu.Unlock()
		w.notices = append(w.notices, func() { w.takeRole(i, cmd.ExtFields) })
	}
	return res, nil
}

func (w *world) request(i int, code protocol.Code) (*remoting.Conn, *protocol.Command) {
	b := &w.brokers[i]
	return remoting.NewDetachedConn(b.conn), &protocol.Command{Code: code, ExtFields: map[string]string{
		"clusterName": "c", "brokerName": searchGroup, "brokerId": strconv.FormatInt(b.id, 10),
		"brokerAddr": modelAddrs[i], "brokerAddress": modelAddrs[i],
		"epoch": strconv.Itoa(int(b.lastEpoch())), "maxOffset": strconv.FormatInt(offsetOf(b.log), 10),
	}}
}

// ask sends a request with further fields, which are given as names and values, and returns the fields of the response.
func (w *world) ask(i int, handle remoting.Handler, more ...string) map[string]string {
	c, req := w.request(i, 0)
	for pair := range slices.Chunk(more, 2) {
		req.ExtFields[pair[0]] = pair[1]
	}
	defer synctest.Wait() // the notices read the brokers
	return handle(context.Background(), c, req).ExtFields
}

func (w *world) connect(i int) { w.index++; w.brokers[i].conn = w.index }

func (w *world) beat(i int) {
	c, heartbeat := w.request(i, protocol.BrokerHeartbeat)
	w.beats.Seen(c, heartbeat, w)
}

// takeRole follows a response or a notice, if that names a master in a later epoch.
func (w *world) takeRole(i int, fields map[string]string) {
	b := &w.brokers[i]
	epoch, _ := strconv.Atoi(fields["masterEpoch"])
	master := slices.Index(modelAddrs, fields["masterAddress"])
	if master == none || int32(epoch) <= b.epoch || !b.isUp {
		return
	}
	isMaster := fields["masterBrokerId"] == strconv.FormatInt(b.id, 10)
	if !isMaster && !w.checkMasterOf(i, master) {
		return
	}
	b.isCopying = b.isCopying && b.master == master
	b.epoch, b.master, b.isInSync = int32(epoch), master, false
	w.disconnectSlavesOf(i)
	if isMaster {
		b.file(epochStart{b.epoch, int32(len(b.log))})
	}
	w.list(i)
}

func (w *world) disconnectSlavesOf(master int) {
	for i := range w.brokers {
		if s := &w.brokers[i]; s.master == master {
			s.isCopying, s.isInSync = false, false
		}
	}
}

// list registers a broker that has a role at the name server.
func (w *world) list(i int) {
	b := &w.brokers[i]
	if !b.isRunning {
		return
	}
	id := b.id
	if b.master == i {
		id = 0
	}
	w.register(i, id, b.epoch)
}

func (w *world) register(i int, id int64, epoch int32) {
	w.brokers[i].isListed = true
	w.apply(fsm.RegisterBroker(&fsm.Registration{
		Broker: searchGroup, Cluster: "c", Addr: modelAddrs[i], HAServerAddr: modelAddrs[i], ID: id, HasTable: true,
		DataVersion: protocol.DataVersion{StateVersion: int64(epoch), Counter: int64(w.index)},
	}).Encode(fsm.Level))
}

func (w *world) unlist(i int) {
	w.brokers[i].isListed = false
	if l := w.tables.Registered("c", searchGroup, modelAddrs[i]); l != nil {
		removal := fsm.Removal{Key: fsm.Key("c", searchGroup, l.Addr), LogIndex: l.LogIndex}
		w.apply(fsm.RemoveBrokers([]fsm.Removal{removal}).Encode(fsm.Level))
	}
}

// boot ends with the broker's registration at the controller.
func (w *world) boot(i int) {
	b := &w.brokers[i]
	for b.idle > 0 {
		w.tick(false)
	}
	b.wasNeverMissed = b.hasCrashed && w.record().Master == b.id && w.beats.hasMaster(w.record(), w.beats.of(w.record()))
	b.isUp, b.hasCrashed = true, false
	w.connect(i)
	if b.id == 0 {
		id := w.ask(i, w.handlers.nextID)["nextBrokerId"]
		w.ask(i, w.handlers.applyID, "appliedBrokerId", id, "registerCheckCode", modelAddrs[i]+";"+id)
		b.id, _ = strconv.ParseInt(id, 10, 64)
	}
	w.takeRole(i, w.ask(i, w.handlers.register))
}

// askForRole is the last step of a start. The heartbeat is sent on another thread, and can be late.
func (w *world) askForRole(i int, isHeartbeatLate bool) {
	b := &w.brokers[i]
	if !isHeartbeatLate {
		w.beat(i)
	}
	if b.master == none {
		w.takeRole(i, w.ask(i, w.handlers.electMaster))
	}
	if isHeartbeatLate {
		w.beat(i)
	}
	if b.idle = 3; b.master != none {
		b.isRunning, b.idle, b.wasNeverMissed = true, 0, false
		w.list(i)
	}
	w.deliver()
}

func (w *world) start(i int) {
	w.boot(i)
	w.askForRole(i, false)
}

// halt ends a process. Unless its host has crashed, its connections close. A host needs longer to reboot than the
// broker's timeout, as the reference demands.
func (w *world) halt(i int, hasCrashed bool) {
	b := &w.brokers[i]
	master := b.master
	w.disconnectSlavesOf(i)
	b.isUp, b.isRunning, b.isCopying, b.isInSync, b.epoch, b.master = false, false, false, false, 0, none
	if b.hasCrashed, b.idle = hasCrashed, 7; hasCrashed {
		return
	}
	b.idle = 2
	w.beats.Disconnected(b.conn, remoting.Closed)
	w.unlist(i)
	if master != none && master != i {
		w.reportInSync(master)
	}
	w.scan()
}

func (w *world) reportInSync(master int) {
	m, record := &w.brokers[master], w.record()
	if !m.isRunning || m.master != master {
		return
	}
	ids := []int64{m.id}
	for i, s := range w.brokers {
		if i != master && s.master == master && s.isInSync {
			ids = append(ids, s.id)
		}
	}
	if slices.Sort(ids); !slices.Equal(ids, record.InSync) {
		c, req := w.request(master, protocol.AlterSyncStateSet)
		req.ExtFields["masterBrokerId"], req.ExtFields["masterEpoch"] = req.ExtFields["brokerId"], strconv.Itoa(int(m.epoch))
		req.Body = protocol.SyncStateSet{IDs: ids, Epoch: record.SyncEpoch}.AppendJSON(nil)
		w.handlers.alterSyncStateSet(context.Background(), c, req)
	}
}

func (w *world) canReplicate(i int) bool {
	s := &w.brokers[i]
	return s.isRunning && s.master != i && !s.isInSync && w.brokers[s.master].isUp
}

// replicate lets a slave find its place and copy some messages, even from a master that has no role yet.
func (w *world) replicate(i, messages int) {
	s := &w.brokers[i]
	m := &w.brokers[s.master]
	isSlaveItself := m.master != none && m.master != s.master
	if isSlaveItself || !s.isCopying && !w.findPlace(i) {
		return
	}
	for ; messages > 0 && len(s.log) < len(m.log); messages-- {
		for _, e := range slices.Backward(m.epochs) {
			if int(e.start) <= len(s.log) {
				s.file(e)
				break
			}
		}
		s.append(m.log[len(s.log):][:1])
	}
	if s.isInSync = len(s.log) == len(m.log) && m.isRunning; s.isInSync {
		w.reportInSync(s.master)
	}
}

// awaitReport skips the moment in which the peers do not know what a slave has copied. That takes longer if it has not
// filed the present epoch.
func (w *world) awaitReport(i int) {
	if w.ticks(2, false); w.brokers[i].lastEpoch() != w.brokers[i].epoch {
		w.ticks(2, false)
	}
}

// findPlace cuts a slave's log where its newest epoch that the master has too ends.
func (w *world) findPlace(i int) bool {
	s := &w.brokers[i]
	m, place := &w.brokers[s.master], int32(none)
	for at, e := range s.epochs {
		if theirs := slices.Index(m.epochs, e); theirs != none {
			place = min(s.endOfEpoch(at), m.endOfEpoch(theirs))
		}
	}
	if len(s.epochs) == 0 {
		place = int32(len(s.log))
	}
	if place == none || int(place) > min(len(s.log), len(m.log)) {
		return false
	}
	cut := s.log[place:]
	s.log, s.isCopying = s.log[:place], true // it keeps the epochs beyond that place
	w.checkCut(cut, s, m)
	return true
}

// serving returns the broker that accepts messages, or none.
func (w *world) serving() int {
	record := w.record()
	return slices.IndexFunc(w.brokers[:], func(b modelBroker) bool {
		isElected := record != nil && b.id == record.Master && b.epoch == record.MasterEpoch
		return isElected && b.isRunning && w.brokers[b.master].id == b.id
	})
}

// store writes a message. It is acknowledged once the in-sync slaves have it, or else the master is killed.
func (w *world) store(isAcked bool) {
	master, message := w.serving(), string(rune('a'+w.written))
	w.written++
	w.brokers[master].append(message)
	if !isAcked {
		w.beat(master)
		w.halt(master, false)
		return
	}
	w.reportInSync(master)
	for i := range w.brokers {
		if w.brokers[i].isInSync {
			w.replicate(i, 1)
		}
	}
	w.acked += message
	w.ticks(2, false)
	if m := &w.brokers[master]; m.lastEpoch() != m.epoch { // the peers do not believe its offsets at once
		w.ticks(9, false)
	}
}
