package presence

import (
	"context"
	"slices"
	"sync"
	"time"

	"namesrv/nameserver/brokerclient"
	"namesrv/nameserver/interval"
	"namesrv/nameserver/peerpb"
	"namesrv/nameserver/peers"
)

// After a restart of all peers, the tables can have brokers that will never return, for example because they came back under
// another name. A restarted Apache server would not route them. So the leader removes a broker that no peer has heard from
// since its start, long before its guessed deadline. Both times count from when all members answer, because a missing one
// may be the only one that the broker knows.
const (
	probeUnheardAfter = interval.Default // a broker is then removed if a probe shows that it is gone
	dropUnheardAfter  = interval.MaxWait // it is then removed in any case

	unheardPoll = 2 * time.Second
	maxProbed   = 256 // brokers at the same time; more would use up the connections of the client
)

// dropUnheard returns when each broker with a guessed deadline has been heard or is due for removal.
func (e *Expirer) dropUnheard(ctx context.Context, members Members, deadlines *Deadlines) {
	keys, asked, wasProbed := keysOf(e.tables.State()), members.MemberIDs(), false
	for since := e.clock.Now(); len(keys) > 0; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(unheardPoll):
		}
		if now := members.MemberIDs(); !slices.Equal(now, asked) { // a member that has left may have heard a broker
			asked, since = now, e.clock.Now()
		}
		waited := e.clock.Now() - since
		probes := waited >= probeUnheardAfter && !wasProbed
		unheard, absent, isComplete := askUnheard(ctx, members, deadlines.Guessed(keys), probes)
		switch keys = unheard; {
		case !isComplete:
			since = e.clock.Now()
		case waited >= dropUnheardAfter:
			e.expireUnheard(deadlines, unheard)
			return
		case probes:
			e.expireUnheard(deadlines, absent)
			wasProbed = true
		}
	}
}

func (e *Expirer) expireUnheard(deadlines *Deadlines, keys []string) {
	deadlines.ExpireUnheard(keys)
	e.scanSoon()
}

// askUnheard returns the brokers that no member has heard from. With probes, it also returns those of them that are
// provably gone. isComplete is false if a member has not answered.
func askUnheard(ctx context.Context, members Members, keys []string, probes bool) (unheard, absent []string, isComplete bool) {
	isComplete = true
	for part := range slices.Chunk(keys, maxProbed) {
		q := &peerpb.Question{Brokers: part, ProbeUnheard: probes}
		answers := peers.AboutBrokers(members, part, func(member string, _ []string) ([]*peerpb.Answer_Broker, error) {
			return ask(ctx, members, member, q)
		})
		isComplete = isComplete && len(answers) == len(members.MemberIDs())
		for i, seen := range combine(ctx, answers, len(part)) {
			if seen.Heard {
				continue
			}
			unheard = append(unheard, part[i])
			if seen.ProvenGone && seen.liveness() == brokerclient.Absent {
				absent = append(absent, part[i])
			}
		}
	}
	return unheard, absent, isComplete
}

// probeUnheard adds the results of probes to the answer about brokers that this peer has not heard from since its start.
func (s *Sessions) probeUnheard(ctx context.Context, keys []string, a *peerpb.Answer) {
	var running sync.WaitGroup
	for i, key := range keys {
		b := a.Brokers[i]
		if b.HeardAgoMillis != nil {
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

// ExpireUnheard ends the guessed deadlines of brokers now. They get no second timeout, even if they are the whole fleet.
func (d *Deadlines) ExpireUnheard(keys []string) {
	d.update(func(e *entry, now time.Duration) {
		if e.guessed {
			e.deadline, e.extended, e.isUnheard = now, true, true
		}
	}, keys...)
}
