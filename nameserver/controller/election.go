package controller

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/fsm/elections"
	"namesrv/nameserver/brokerclient"
	"namesrv/remoting/protocol"
)

// queryTimeout is how long an election waits for a nearby broker.
const queryTimeout = 300 * time.Millisecond

// masterOf and memberOf return the receivers of requests.
func masterOf(set *elections.Set) brokerclient.Broker {
	return brokerclient.Broker{Name: set.Name, Addr: set.MasterAddr()}
}

func memberOf(set *elections.Set, m elections.Member) brokerclient.Broker {
	return brokerclient.Broker{Name: set.Name, Addr: m.Addr}
}

// candidate is a broker that may become master.
type candidate struct {
	elections.Member
	Status
}

// alive returns those of the given brokers that are alive and not stopping. The parameter known is a map with the status of each broker
// of the group by its id.
func alive(members []elections.Member, known map[int64]Status) (list []candidate) {
	for _, m := range members {
		if s := known[m.ID]; s.Alive && !s.Stopping {
			list = append(list, candidate{m, s})
		}
	}
	return list
}

// masterAnswers sends a request to a master whose heartbeats are missing. It returns true if the master answers, even with
// an error of its access control, or if this peer is too busy to ask. Only two kinds of masters are asked:
//
//   - A master that is still in the routes. Its heartbeats may be missing because peers are overloaded.
//   - A master that is stopping. It may still accept messages, which would be lost after an election.
func (h *Heartbeats) masterAnswers(ctx context.Context, brokers *brokerclient.Client, set *elections.Set, known map[int64]Status) bool {
	hasItsAddr := func(c candidate) bool { return c.ID != set.Master && c.Addr == set.MasterAddr() }
	if slices.ContainsFunc(alive(set.Members, known), hasItsAddr) {
		return false // another broker of the group has restarted at the master's address, and would answer in its place
	}
	stopping := h.isStopping(member{set.Name, set.Master})
	routed := h.tables.State().MasterOf(set.Cluster, set.Name)
	if (routed == nil || routed.Addr != set.MasterAddr()) && !stopping {
		return false
	}
	return brokers.Query(ctx, masterOf(set), protocol.GetBrokerEpochCache, queryTimeout).Liveness() != brokerclient.Absent
}

// isMasterAlive reports whether the master of a group sends heartbeats, or answers a request.
func (h *Heartbeats) isMasterAlive(ctx context.Context, brokers *brokerclient.Client, set *elections.Set, known map[int64]Status) bool {
	return h.hasMaster(set, known) || h.masterAnswers(ctx, brokers, set, known)
}

// electable leaves out the brokers that have just begun to hang during a handover, because they would lock out an old master
// that returns. Below fsm.CheckedHandoverLevel, some peers do not report Status.Beating, so its absence proves nothing.
func electable(set *elections.Set, known map[int64]Status, level uint32) map[int64]Status {
	if set.IsHandingOver() && level >= fsm.CheckedHandoverLevel {
		known = maps.Clone(known)
		maps.DeleteFunc(known, func(_ int64, s Status) bool { return !s.Beating })
	}
	return known
}

// choose returns the broker that should become master: the one that a handover has chosen, or else the one with the longest
// log of all living brokers that have every acknowledged message. If there is none and enableElectUncleanMaster is set, it
// chooses from all living brokers. ok is false if nobody can become master.
func choose(ctx context.Context, brokers *brokerclient.Client, state *fsm.State, set *elections.Set, known map[int64]Status) (winner candidate, ok bool) {
	if chosen, ok := successor(set, known, state.Options().EnableElectUncleanMaster); ok {
		return chosen, true
	}
	list := alive(set.Candidates(false), known)
	if len(list) == 0 && state.Options().EnableElectUncleanMaster {
		list = alive(set.Candidates(true), known)
	}
	switch len(list) {
	case 0:
		return candidate{}, false
	case 1:
		return list[0], true
	}
	askLogEnds(ctx, brokers, set, list)
	return bestOf(list), true
}

// bestOf returns the candidate with the longest log. The lower priority value and then the lower ID decide ties.
func bestOf(list []candidate) candidate {
	return slices.MinFunc(list, func(a, b candidate) int {
		return cmp.Or(b.End.Compare(a.End), cmp.Compare(a.Priority, b.Priority), cmp.Compare(a.ID, b.ID))
	})
}

// electionOf returns the change that makes a broker master. A broker does not become master in an epoch below the last one
// in its log, which another controller may have given it. The new epoch is therefore above all that the brokers have reported.
func electionOf(set *elections.Set, known map[int64]Status, winner int64) elections.Elect {
	change := elections.Elect{Winner: winner, MasterEpoch: set.MasterEpoch, SyncEpoch: set.SyncEpoch}
	for _, s := range known {
		if s.End.Epoch > set.MasterEpoch && s.End.Epoch <= elections.MaxForeignEpoch {
			change.Above = max(change.Above, s.End.Epoch)
		}
	}
	return change
}

// proposeElection calls propose with a change. During an upgrade, older peers cannot skip epochs, and the group gets its next one.
func proposeElection[T any](change elections.Elect, propose func(elections.Elect) (T, error)) (T, error) {
	result, err := propose(change)
	if change.Above != 0 && errors.Is(err, cluster.ErrTooNew) {
		change.Above = 0
		return propose(change)
	}
	return result, err
}

// askLogEnds asks the candidates for master where their logs end now, because their last heartbeats are up to a second
// old. Masters with allAckInSyncStateSet=false acknowledge messages that some candidates do not have yet. The longest
// log then contains most of these messages. A candidate that does not answer keeps the values of its last heartbeat.
func askLogEnds(ctx context.Context, brokers *brokerclient.Client, set *elections.Set, list []candidate) {
	var asking sync.WaitGroup
	for i := range list {
		asking.Go(func() {
			if end, err := askLogEnd(ctx, brokers, memberOf(set, list[i].Member), queryTimeout); err == nil {
				list[i].End, list[i].Beating = end, true // it runs, however long its heartbeat interval is
			}
		})
	}
	asking.Wait()
}

// askLogEnd asks a broker where its log ends. The timeout is that for a nearby broker.
func askLogEnd(ctx context.Context, brokers *brokerclient.Client, b brokerclient.Broker, timeout time.Duration) (protocol.LogEnd, error) {
	return logEndIn(brokers.Query(ctx, b, protocol.GetBrokerEpochCache, timeout))
}

func logEndIn(result brokerclient.Result) (protocol.LogEnd, error) {
	if err := result.Err(); err != nil {
		return protocol.LogEnd{}, err
	}
	return protocol.ParseLogEnd(result.Response.Body)
}
