package liveness

import (
	"context"
	"slices"
	"sync"
	"time"

	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/peerrpc"
	"namesrv/internal/nameserver/reginterval"
)

// After a restart of all peers, the tables can have brokers that will never return, for example because they came back under
// another name. A restarted Apache server would not route them. So the leader removes a broker that no peer has heard from
// since its start, long before its guessed deadline. Both times count from when all members answer, because a missing one
// may be the only one that the broker knows.
const (
	probeUnseenAfter = reginterval.Default // a broker is then removed if a probe shows that it is gone
	dropUnseenAfter  = reginterval.MaxWait // it is then removed in any case

	unseenPoll = 2 * time.Second
	maxProbed  = 256 // brokers at the same time; more would use up the connections of the client
)

// dropUnseen returns when each broker with a guessed deadline has been heard or is due for removal.
func (e *Expirer) dropUnseen(ctx context.Context, members Members, deadlines *Deadlines) {
	keys, queried, wasProbed := keysOf(e.tables.State()), members.MemberIDs(), false
	for since := e.clock.Now(); len(keys) > 0; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(unseenPoll):
		}
		if now := members.MemberIDs(); !slices.Equal(now, queried) { // a member that has left may have heard a broker
			queried, since = now, e.clock.Now()
		}
		waited := e.clock.Now() - since
		probes := waited >= probeUnseenAfter && !wasProbed
		unseen, absent, isComplete := queryUnseen(ctx, members, deadlines.Guessed(keys), probes)
		switch keys = unseen; {
		case !isComplete:
			since = e.clock.Now()
		case waited >= dropUnseenAfter:
			e.expireUnseen(deadlines, unseen)
			return
		case probes:
			e.expireUnseen(deadlines, absent)
			wasProbed = true
		}
	}
}

func (e *Expirer) expireUnseen(deadlines *Deadlines, keys []string) {
	deadlines.ExpireUnseen(keys)
	e.scanSoon()
}

// queryUnseen returns the brokers that no member has heard from. With probes, it also returns those of them that are
// provably gone. isComplete is false if a member has not answered.
func queryUnseen(ctx context.Context, members Members, keys []string, probes bool) (unseen, absent []string, isComplete bool) {
	isComplete = true
	for part := range slices.Chunk(keys, maxProbed) {
		q := &peerpb.LivenessQuery{Brokers: part, ProbeUnseen: probes}
		responses := peerrpc.AboutBrokers(members, part, func(member string, _ []string) ([]*peerpb.LivenessResponse_Broker, error) {
			return queryMember(ctx, members, member, q)
		})
		isComplete = isComplete && len(responses) == len(members.MemberIDs())
		for i, seen := range combine(ctx, responses, len(part)) {
			if seen.Seen {
				continue
			}
			unseen = append(unseen, part[i])
			if seen.ProvenGone && seen.liveness() == brokerclient.Absent {
				absent = append(absent, part[i])
			}
		}
	}
	return unseen, absent, isComplete
}

// probeUnseen adds the results of probes to the response about brokers that this peer has not heard from since its start.
func (s *Sessions) probeUnseen(ctx context.Context, keys []string, a *peerpb.LivenessResponse) {
	var running sync.WaitGroup
	for i, key := range keys {
		b := a.Brokers[i]
		if b.SeenAgoMillis != nil {
			continue
		}
		running.Go(func() {
			liveness := s.client.Probe(ctx, brokerOf(key), patientProbeTimeout).Liveness()
			setProbeResult(b, liveness)
			b.ProvenGone = liveness == brokerclient.Absent && s.wasReachable(key)
		})
	}
	running.Wait()
}

// Guessed returns those of the brokers whose deadlines are still guessed. It leaves out those that have asked for more than
// the default timeout: they have said that they can be silent for longer than any registration interval.
func (d *Deadlines) Guessed(keys []string) []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.clock.Now()
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		e := d.entryLocked(key, now)
		return e == nil || !e.guessed || e.timeout > TimeoutOf(0)
	})
}

// ExpireUnseen ends the guessed deadlines of brokers now. They get no second timeout, even if they are the whole fleet.
func (d *Deadlines) ExpireUnseen(keys []string) {
	d.update(func(e *brokerDeadline, now time.Duration) {
		if e.guessed {
			e.deadline, e.extended, e.isUnseen = now, true, true
		}
	}, keys...)
}
