package controller

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/remoting/protocol"
)

// queryTimeout is how long an election waits for a nearby broker.
const queryTimeout = 300 * time.Millisecond

// masterOf and memberOf return the receivers of requests.
func masterOf(record *masters.Record) brokerclient.Broker {
	return brokerclient.Broker{Name: record.Name, Addr: record.MasterAddr()}
}

func memberOf(record *masters.Record, m masters.GroupMember) brokerclient.Broker {
	return brokerclient.Broker{Name: record.Name, Addr: m.Addr}
}

// alive returns those of the given brokers that are alive and not stopping.
func alive(members []masters.GroupMember, known map[int64]BrokerStatus) []masters.GroupMember {
	return slices.DeleteFunc(slices.Clone(members), func(m masters.GroupMember) bool { return !known[m.ID].isUp() })
}

// masterResponds sends a request to a master whose heartbeats are missing. It returns true if the master answers, even with
// an error of its access control, or if this peer is too busy to ask. Only two kinds of masters are asked:
//
//   - A master that is still in the routes. Its heartbeats may be missing because peers are overloaded.
//   - A master that is stopping. It may still accept messages, which would be lost after an election.
func (h *Heartbeats) masterResponds(ctx context.Context, brokers *brokerclient.Client, record *masters.Record, known map[int64]BrokerStatus) bool {
	hasItsAddr := func(m masters.GroupMember) bool { return m.ID != record.Master && m.Addr == record.MasterAddr() }
	if slices.ContainsFunc(alive(record.Members, known), hasItsAddr) {
		return false // another broker of the group has restarted at the master's address, and would answer in its place
	}
	stopping := h.isStopping(memberKey{record.Name, record.Master})
	routed := h.tables.State().MasterOf(record.Cluster, record.Name)
	if (routed == nil || routed.Addr != record.MasterAddr()) && !stopping {
		return false
	}
	return brokers.Query(ctx, masterOf(record), protocol.GetBrokerEpochCache, queryTimeout).Liveness() != brokerclient.Absent
}

// withProbe returns a copy of known in which a master without heartbeats is alive if it answers a request.
func (h *Heartbeats) withProbe(
	ctx context.Context, brokers *brokerclient.Client, record *masters.Record, known map[int64]BrokerStatus,
) map[int64]BrokerStatus {
	if master := known[record.Master]; !master.Alive && h.masterResponds(ctx, brokers, record, known) {
		master.Alive, known = true, maps.Clone(known)
		known[record.Master] = master
	}
	return known
}

// isMasterAlive reports whether the master of a group sends heartbeats, or answers a request.
func (h *Heartbeats) isMasterAlive(ctx context.Context, brokers *brokerclient.Client, record *masters.Record, known map[int64]BrokerStatus) bool {
	return h.hasMaster(record, known) || h.masterResponds(ctx, brokers, record, known)
}

// electionOf returns the change that makes a broker master. A broker does not become master in an epoch below the last one
// in its log, which another controller may have given it. The new epoch is therefore above all that the brokers have reported.
func electionOf(record *masters.Record, known map[int64]BrokerStatus, winner int64) masters.Elect {
	c := newElection(electionFacts{record: record, known: known}).member(winner)
	isGivenUp := func(id, offset int64) bool {
		mayBeInsideMessage := id == winner && !c.inSync // it cuts that message when it becomes master
		return offset > c.trusted || c.End.Epoch > record.MasterEpoch || mayBeInsideMessage
	}
	return masters.Elect{
		Winner: winner, MasterEpoch: record.MasterEpoch, SyncEpoch: record.SyncEpoch,
		Above: highestLaterEpoch(record, known), Had: record.Had.Without(isGivenUp),
	}
}

// queryLogEnds updates f.known. It asks the candidates where their logs end now, because their last heartbeats are a second old, or more.
// Masters with allAckInSyncStateSet=false acknowledge messages that some candidates do not have yet. The longest
// log then contains most of these messages. A candidate that does not respond keeps the values of its last heartbeat.
func (f electionFacts) queryLogEnds(ctx context.Context, brokers *brokerclient.Client) {
	if f.request.designated || f.record.IsNew() || f.record.IsInSwitchover() {
		return
	}
	e := newElection(f)
	list := e.candidates()
	if _, err := decideElection(f); err == nil && len(list) == 1 {
		return
	}
	if len(list) > 0 { // any running member can block the election, or turn out to have a longer log
		list = e.available()
	}
	query := func(c *candidate) {
		ctx, cancel := leaveTimeToCommit(ctx)
		defer cancel()
		if end, err := queryLogEnd(ctx, brokers, memberOf(f.record, c.GroupMember), queryTimeout); err == nil {
			c.End, c.HasEnd, c.Beating = end, true, true // it runs, however long its heartbeat interval is
		}
	}
	var querying sync.WaitGroup
	master := slices.IndexFunc(list, func(c candidate) bool { return c.ID == f.record.Master })
	for i := range list {
		if i != master {
			querying.Go(func() { query(&list[i]) })
		}
	}
	querying.Wait()
	if master >= 0 {
		// The master is asked last, so that it is never behind if it is running after all. A starting broker opens its
		// port only after its first request for an election, so the query usually fails and its heartbeat is used.
		query(&list[master])
	}
	for _, c := range list {
		f.known[c.ID] = c.BrokerStatus
	}
}

// queryLogEnd asks a broker where its log ends. The timeout is that for a nearby broker.
func queryLogEnd(ctx context.Context, brokers *brokerclient.Client, b brokerclient.Broker, timeout time.Duration) (protocol.LogEnd, error) {
	return logEndIn(brokers.Query(ctx, b, protocol.GetBrokerEpochCache, timeout))
}

func logEndIn(result brokerclient.Result) (protocol.LogEnd, error) {
	if err := result.Err(); err != nil {
		return protocol.LogEnd{}, err
	}
	end, err := protocol.ParseLogEnd(result.Response.Body)
	end.Epoch = cmp.Or(end.Epoch, -1) // as in the heartbeats of a log without epochs
	return end, err
}
