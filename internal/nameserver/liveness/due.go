package liveness

import (
	"cmp"
	"slices"
	"time"

	"namesrv/internal/nameserver/brokerclient"
)

// minRound is the number of registrations that may always be removed together. With more than 40 brokers, a quarter of them may be.
const minRound = 10

// maxDue is the maximum number of registrations that Due returns, so that the leader can ask a peer about all of them
// in one message.
const maxDue = 1000

// DueBrokers are registered brokers that seem to be dead.
type DueBrokers struct {
	Keys      []string // keys of at most 1000 brokers, in the order in which they should be removed
	Early     []string // those of them that have left a peer, whatever their deadlines
	Postponed int      // number of silent brokers whose deadlines were extended, because most brokers were silent
}

// Due returns the brokers that seem to be dead: those that have closed all their connections to some peer, and those
// whose deadline has passed. Such a broker can still be alive and connected to another peer. Therefore, the leader must
// first ask all peers about the returned brokers, and call Observe with the responses.
//
// Due returns at most maxDue brokers. The one that has seemed to be dead for the longest time comes first.
func (d *Deadlines) Due() DueBrokers {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.syncLocked(false)
	now := d.clock.Now()
	d.scanned = now
	var due, silent []dueBroker
	for id, e := range d.entries {
		switch {
		case d.isDisconnected(e, now):
			due = append(due, dueBroker{id, e.disconnected})
		case now > e.deadline || e.isDeadOrphan:
			silent = append(silent, dueBroker{id, e.deadline})
		}
	}
	postponed := 0
	if !d.isolated && isMassFailure(len(silent), len(d.entries)) {
		silent, postponed = d.postponeLocked(silent, now)
	}
	due = append(due, silent...)
	slices.SortFunc(due, func(a, b dueBroker) int {
		return cmp.Or(cmp.Compare(a.deadSince, b.deadSince), cmp.Compare(a.id, b.id))
	})
	due = due[:min(len(due), maxDue)]
	c := DueBrokers{Keys: make([]string, len(due)), Postponed: postponed}
	for i := range due {
		if c.Keys[i] = due[i].id; d.isDisconnected(d.entries[due[i].id], now) {
			c.Early = append(c.Early, due[i].id)
		}
	}
	return c
}

// isMassFailure reports whether so many brokers are silent that the network is the more likely cause.
func isMassFailure(silent, all int) bool { return silent >= minRound && 2*silent > all }

// untilNext returns the time until the next deadline of a broker with the default timeout, or limit if that is earlier.
// Other brokers send heartbeats, of which the leader learns only when it asks, so their deadlines pass all the time.
func (d *Deadlines) untilNext(limit time.Duration) time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.clock.Now()
	for _, e := range d.entries {
		if e.timeout == TimeoutOf(0) {
			limit = min(limit, max(e.deadline-now, nextRound))
		}
	}
	return limit
}

// untilSettled returns the time until the next disconnected broker becomes due, which is at most settleTime. A broker that
// was reported during the last scan has already waited for a part of it.
func (d *Deadlines) untilSettled() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	wait, now := settleTime, d.clock.Now()
	for _, e := range d.entries {
		if e.disconnected != 0 && !d.isDisconnected(e, d.scanned) {
			wait = min(wait, e.disconnected+settleTime-now)
		}
	}
	return wait
}

// dueBroker is the registration of a broker that seems to be dead. The field deadSince is the time at which it closed its
// last connection to some peer, or at which its deadline passed.
type dueBroker struct {
	id        string
	deadSince time.Duration
}

func (d *Deadlines) isDisconnected(e *brokerDeadline, now time.Duration) bool {
	return e.disconnected != 0 && now-e.disconnected >= settleTime
}

func (b *brokerDeadline) hasExpired(now time.Duration) bool {
	if b.isDeadOrphan && !b.last.PeerBusy {
		return true
	}
	if b.last.Incomplete || b.last.PeerBusy {
		return now > b.deadline+max(0, incompleteTimeout-b.timeout)
	}
	return now > b.deadline
}

// postponeLocked gives each silent broker a second timeout in which to send a request. It is called when most brokers
// are silent, because the cause is then more likely the network than a failure of so many brokers. The first result
// contains the brokers that had their second timeout before.
func (d *Deadlines) postponeLocked(silent []dueBroker, now time.Duration) (rest []dueBroker, postponed int) {
	for _, s := range silent {
		e := d.entries[s.id]
		if e.extended {
			rest = append(rest, s)
			continue
		}
		e.extended, e.deadline, e.isDeadOrphan = true, now+e.timeout, false
		postponed++
	}
	return rest, postponed
}

// MarkedBroker is a registration that is about to be removed.
type MarkedBroker struct {
	ID         string
	Registered uint64 // log index of the registration
	Timeout    time.Duration
	Died       time.Time // zero unless the broker died before this peer became the leader

	// Closed is set if the broker has closed its last connection to some peer, and Mute if it has not responded to a probe.
	// Unseen is set if it has sent no request since all peers restarted, and Orphan if only probes had kept it.
	// Otherwise, it has sent no request for its timeout.
	Closed, Mute, Unseen, Orphan bool
}

// MarkDue checks again which of the given brokers seem to be dead, and marks their registrations for removal. It marks
// at most a quarter of all registrations at a time, or ten if that is more. A disconnection or a deadline after the
// last call of Due does not count yet: the leader must first ask the peers about this broker again.
//
// A marked broker can register again before its removal is logged. This registration gets a new log index, because
// Renew does not extend marked registrations. The removal names the old log index, and therefore has no effect.
func (d *Deadlines) MarkDue(keys []string) []MarkedBroker {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.clock.Now()
	most := max(minRound, len(d.entries)/4)
	var marked []MarkedBroker
	for _, id := range keys {
		e := d.entryLocked(id, now)
		disconnected := e != nil && !e.last.PeerBusy && d.isDisconnected(e, d.scanned)
		if e == nil || e.last.liveness() == brokerclient.Unknown || !e.hasExpired(d.scanned) && !disconnected {
			continue
		}
		if len(marked) == most {
			break
		}
		e.marked = now + markTime
		marked = append(marked, MarkedBroker{ID: id, Registered: e.registered, Timeout: e.timeout, Died: d.earlierDeath(e),
			Closed: disconnected && !e.last.Mute, Mute: disconnected && e.last.Mute, Unseen: e.isUnseen, Orphan: e.isDeadOrphan})
	}
	return marked
}

// Mark marks a registration for removal, even if its deadline has not passed. The second argument is the log index of
// this registration. Mark returns false if the broker has registered again, or is no longer registered.
func (d *Deadlines) Mark(id string, registered uint64) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.entryLocked(id, d.clock.Now())
	if e == nil || e.registered != registered {
		return false
	}
	e.marked = d.clock.Now() + markTime
	return true
}

// IsMarked reports whether a broker is marked for removal.
func (d *Deadlines) IsMarked(key string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.entries[key]
	return e != nil && d.clock.Now() < e.marked
}
