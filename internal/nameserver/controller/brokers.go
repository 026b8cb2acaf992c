package controller

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/peerrpc"
	"namesrv/internal/util/clientwait"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// Seen handles a heartbeat that a broker has sent to the controller. It must not block, because it runs on the
// goroutine that reads the connection.
func (h *Heartbeats) Seen(c *remoting.Conn, req *protocol.Command, peers peerrpc.Roster) {
	id, err := numberOf[int64](req, "brokerId")
	state := h.tables.State()
	if err != nil || !state.Settings().EnableControllerInNamesrv || checkFields(req) != nil {
		return
	}
	who := sender{req.ExtFields["clusterName"], req.ExtFields["brokerName"], id, req.ExtFields["brokerAddr"], c, signOf(req)}
	record := state.MasterRecord(who.broker)
	m, found := record.Member(id)
	switch {
	case !found:
	case record.Cluster != who.cluster:
		return
	case m.Addr != who.addr:
		if h.isAlive(record.Name, id) {
			return
		}
	default:
		returned := h.alive(c, memberKey{record.Name, id}, who.sign)
		h.noteRole(record, id, state.Settings().EnableElectUncleanMaster)
		if record.IsInSync(id) || !peerrpc.HasRelease(peers, "1.10") { // 1.10 elects any slave that reports less than it had
			h.noteProgress(record, id)
		}
		if !returned && m.PendingHost == "" { // a Join verifies a member that an earlier release has left pending
			return
		}
		who.sign = nil
	}
	select {
	case h.others <- who:
	default: // the broker sends its next heartbeat a second later
	}
}

// IsFromSuccessor reports whether a heartbeat comes from another broker at the address of the elected master, such as the
// same machine with an empty store. It is no sign of life of the master.
func (h *Heartbeats) IsFromSuccessor(req *protocol.Command) bool {
	id, err := numberOf[int64](req, "brokerId")
	record := h.tables.State().MasterRecord(req.ExtFields["brokerName"])
	return err == nil && record != nil && record.Master != 0 && record.Master != id && record.MasterAddr() == req.ExtFields["brokerAddr"]
}

func signOf(req *protocol.Command) *heartbeatData {
	s := new(defaultSign)
	if millis, err := numberOf[int32](req, "heartbeatTimeoutMills"); err == nil {
		s.timeout = min(max(time.Duration(millis)*time.Millisecond, minTimeout), maxTimeout)
	}
	if priority, err := numberOf[int32](req, "electionPriority"); err == nil {
		s.priority = priority
	}
	s.end.Epoch, _ = numberOf[int32](req, "epoch") // a missing number counts as 0
	s.end.Offset, _ = numberOf[int64](req, "maxOffset")
	return s
}

// nextID answers CONTROLLER_GET_NEXT_BROKER_ID with the id that a new broker can claim.
func (h *Handlers) nextID(ctx context.Context, _ *remoting.Conn, req *protocol.Command) *protocol.Command {
	state, err := h.Store.UpToDate(ctx)
	if err != nil {
		return h.refused(err, nil)
	}
	next := int64(1)
	if record := state.MasterRecord(req.ExtFields["brokerName"]); record != nil {
		next = record.NextID
	}
	fields := names(req)
	fields["nextBrokerId"] = strconv.FormatInt(next, 10)
	return newResponse(protocol.Success, "", fields)
}

// names returns the header fields of a response that repeat the cluster and the broker name of the request.
func names(req *protocol.Command) map[string]string {
	return map[string]string{"clusterName": req.ExtFields["clusterName"], "brokerName": req.ExtFields["brokerName"]}
}

// applyID answers CONTROLLER_APPLY_BROKER_ID, with which a new broker claims an id.
func (h *Handlers) applyID(ctx context.Context, _ *remoting.Conn, req *protocol.Command) *protocol.Command {
	id, err := numberOf[int64](req, "appliedBrokerId")
	if err != nil {
		return newResponse(protocol.SystemError, err.Error(), nil)
	}
	code := req.ExtFields["registerCheckCode"]
	addr, _, _ := strings.Cut(code, ";")
	claim := masters.Claim{Cluster: req.ExtFields["clusterName"], Member: masters.GroupMember{ID: id, Addr: addr, CheckCode: code}}
	state, err := h.Store.UpToDate(ctx)
	if err != nil {
		return h.refused(err, names(req))
	}
	if err := checkClaim(state, req.ExtFields["brokerName"], addr); err != nil {
		h.noteEarlySlave(ctx, req.ExtFields["brokerName"], addr, state.MasterOf(claim.Cluster, req.ExtFields["brokerName"]))
		return h.refused(err, names(req))
	}
	err = h.propose(ctx, req.ExtFields["brokerName"], claim, func(record *masters.Record) bool {
		m, found := record.Member(id)
		return found && m.CheckCode == code
	})
	if err != nil {
		return h.refused(err, names(req))
	}
	return newResponse(protocol.Success, "", names(req))
}

// register answers CONTROLLER_REGISTER_BROKER, which a broker sends when it starts. The response names the master only if it is
// alive, because the broker would otherwise follow a dead one. It never names the sender's own address, and the
// sender then asks for an election; see restart.go.
func (h *Handlers) register(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
	id, err := numberOf[int64](req, "brokerId")
	if err != nil {
		return newResponse(protocol.SystemError, err.Error(), nil)
	}
	who := sender{req.ExtFields["clusterName"], req.ExtFields["brokerName"], id, req.ExtFields["brokerAddress"], c, nil}
	isStart := h.Heartbeats.isRegistrationOfAStart(c, memberKey{who.broker, id})
	record, err := h.join(ctx, who)
	if err == nil && isStart && id == record.Master {
		record, err = h.noteStart(clientwait.While(ctx, c.ClientIsThere), record) // if it has given up, it may run by now
	}
	if err != nil {
		return h.refused(err, names(req))
	}
	fields := names(req)
	hasRole := record.Master != 0 && !hasMasterAddr(record, id) && mayBeFollowed(record, h.masterStatus(ctx, record))
	if hasRole {
		maps.Copy(fields, masterFields(record))
	}
	if isStart {
		h.Heartbeats.noteNewProcess(c, memberKey{record.Name, id}, hasRole)
	}
	return withSyncState(newResponse(protocol.Success, "", fields), record)
}

func withSyncState(c *protocol.Command, record *masters.Record) *protocol.Command {
	c.Body = syncStateOf(record).AppendJSON(nil)
	return c
}

// replicaInfo answers CONTROLLER_GET_REPLICA_INFO, with which each broker asks every five seconds who is master. Only
// brokers that have a role ask. The response names even a dead master, because that makes a replaced one step down.
func (h *Handlers) replicaInfo(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
	state, err := h.Store.UpToDate(ctx)
	if err != nil {
		return h.refused(err, map[string]string{})
	}
	record := state.MasterRecord(req.ExtFields["brokerName"])
	if record == nil {
		h.Heartbeats.noteUnknownGroup(c)
		return newResponse(protocol.BrokerMetadataNotExist, "Broker metadata is not existed", map[string]string{})
	}
	fields := masterFields(record)
	delete(fields, "syncStateSetEpoch")
	if record.Restarted { // a broker from an earlier epoch then asks for an election, instead of cutting its log
		delete(fields, "masterBrokerId")
		delete(fields, "masterAddress")
	}
	return withSyncState(newResponse(protocol.Success, "", fields), record)
}

// alterSyncStateSet answers CONTROLLER_ALTER_SYNC_STATE_SET, with which a master reports which brokers of its group
// have every acknowledged message. After the response, the master acknowledges messages without waiting for the other
// brokers. The controller could elect one of these as master if the change were not committed yet, and messages would
// be lost. Therefore the change must be committed before the response.
func (h *Handlers) alterSyncStateSet(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
	name, failed := req.ExtFields["brokerName"], map[string]string{"newSyncStateSetEpoch": "0"}
	master, err := numberOf[int64](req, "masterBrokerId")
	epoch, err2 := numberOf[int32](req, "masterEpoch")
	reported, err3 := protocol.ParseSyncStateSet(req.Body)
	if err := cmp.Or(err, err2, err3); err != nil {
		return newResponse(protocol.SystemError, err.Error(), nil)
	}
	state, err := h.Store.UpToDate(ctx)
	if err != nil {
		return h.refused(err, failed)
	}
	change := masters.Sync{Master: master, MasterEpoch: epoch, SyncEpoch: reported.Epoch, InSync: reported.IDs}
	before := state.MasterRecord(name)
	next, err := change.Apply(name, before, state.ElectionRules())
	if err != nil {
		if before != nil && master != 0 && master == before.Master && epoch == before.MasterEpoch && reported.Epoch > before.SyncEpoch && !before.IsInSwitchover() {
			h.follow(ctx, before, master, epoch) // otherwise, every further report would be refused, too
		}
		return h.refused(err, failed)
	}
	h.Heartbeats.alive(c, memberKey{next.Name, master}, nil)
	if id, alive := h.areAlive(ctx, next, next.InSync...); !alive {
		return newResponse(protocol.BrokerNotAlive, "broker "+strconv.FormatInt(id, 10)+" is not alive", failed)
	}
	record, err := h.update(ctx, name, change, func(record *masters.Record) bool {
		return record != nil && record.MasterEpoch == next.MasterEpoch && record.SyncEpoch == next.SyncEpoch && slices.Equal(record.InSync, next.InSync)
	})
	if err != nil {
		return h.refused(err, failed)
	}
	return withSyncState(newResponse(protocol.Success, "", map[string]string{"newSyncStateSetEpoch": strconv.Itoa(int(record.SyncEpoch))}), record)
}
