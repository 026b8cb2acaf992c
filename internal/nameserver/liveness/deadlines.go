package liveness

import (
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/internal/util/pauseclock"
)

const (
	graceTime  = time.Minute            // longest extra time for a broker of which nobody knows when it last sent a request
	settleTime = 500 * time.Millisecond // time that a broker has for a new connection after it has closed its last one
)

// markTime is how long a registration stays marked for removal. By then, the removal is applied or refused, or these
// Deadlines are gone: a write to the log that takes 10 s ends the work of the leader, and the next leader applies its log first.
const markTime = 30 * time.Second

// incompleteTimeout is the shortest timeout of a broker whose heartbeats may go to a peer that does not answer, see
// Observation.Incomplete. With a timeout of seconds, a follower that is briefly overloaded would cost a live broker its routes.
const incompleteTimeout = 2 * time.Minute

// Deadlines holds the time by which each registered broker must send its next request. Only the leader has them, and each
// leader begins with new ones. It calls Due, passes the responses of the peers to Observe, and then calls MarkDue.
type Deadlines struct {
	state func() *fsm.State
	// clock stands still while this process is paused. All deadlines are times of this clock, because a paused process
	// cannot receive the requests that extend them.
	clock    *pauseclock.Clock
	isolated bool // see NewIsolatedExpirer
	created  time.Time

	mu       sync.Mutex // this mutex guards the fields below; the tables are read under it, so that entries never go back
	entries  map[string]*brokerDeadline
	scanned  time.Duration     // when Due was last called; the leader has not asked the peers about later disconnections and deadlines yet
	synced   fsm.TableRevision // version of the registrations when all entries were last compared with them
	restored fsm.TableRevision // changes when a backup is restored
}

// brokerDeadline is what the leader knows about one registered broker. All times are those of Deadlines.clock.
type brokerDeadline struct {
	registered   uint64 // log index of the registration; a new one extends the deadline
	timeout      time.Duration
	deadline     time.Duration // time at which the registration expires
	guessed      bool          // the deadline includes graceTime, and the next request of the broker replaces it
	extended     bool          // the deadline was extended because most brokers were silent; this happens only once until the broker sends a request
	isUnseen     bool          // the guessed deadline has ended early, see ExpireUnseen
	isDeadOrphan bool          // the broker is due whatever its deadline, see expireOrphan
	keptUntil    time.Duration // orphanTimeout after the last successful probe, even if the peer that sent it is gone
	last         Observation   // what the peers have answered last
	disconnected time.Duration // when the leader learned that the broker has closed its last connection to a peer; 0 if the broker is connected, as far as the leader knows
	marked       time.Duration // the registration is marked for removal until this time; 0 = it is not marked
}

// newDeadlines gives every registered broker its timeout and some grace, until Inherit says more. A peer that is isolated needs
// none: it has either heard a broker itself, or keeps it anyway.
func newDeadlines(state func() *fsm.State, clock *pauseclock.Clock, isolated bool) *Deadlines {
	d := &Deadlines{state: state, clock: clock, isolated: isolated, created: time.Now()}
	d.syncLocked(true)
	return d
}

// syncLocked makes the entries match the registrations. All deadlines are guessed if the caller says so, and after a backup
// has replaced the tables, because no broker can have sent a request for its restored registration yet.
func (d *Deadlines) syncLocked(guess bool) {
	state, now, old := d.state(), d.clock.Now(), d.entries
	if !guess && state.RegisteredRevision() == d.synced {
		return
	}
	guess = guess || state.Restored() != d.restored
	d.synced, d.restored = state.RegisteredRevision(), state.Restored()
	d.entries = make(map[string]*brokerDeadline, len(old)) // the new map shares its keys with the tables, so the old keys can be freed
	for key, l := range state.RegisteredBrokers() {
		e := old[key].follow(l, now)
		if d.entries[key] = e; guess {
			e.deadline, e.guessed = now+e.timeout+d.grace(e.timeout), true
		}
	}
}

// grace is short for a broker with a short timeout: it connects again within seconds, and its successor waits for its removal.
func (d *Deadlines) grace(timeout time.Duration) time.Duration {
	if d.isolated {
		return 0
	}
	return min(max(timeout/2, 5*time.Second), graceTime)
}

// entryLocked returns the entry of a broker, or nil if it is not registered. It looks only at this registration, because
// comparing all of them would slow down each request.
func (d *Deadlines) entryLocked(key string, now time.Duration) *brokerDeadline {
	l := d.state().RegisteredByKey(key)
	if l == nil {
		delete(d.entries, key)
		return nil
	}
	e := d.entries[key].follow(l, now)
	d.entries[key] = e
	return e
}

// follow updates an entry from the newest registration of its broker. It creates the entry if b is nil.
func (b *brokerDeadline) follow(l *fsm.RegisteredBroker, now time.Duration) *brokerDeadline {
	isNew := b == nil
	if isNew {
		b = new(brokerDeadline)
	}
	b.timeout = TimeoutOf(l.TimeoutMillis)
	if isNew || b.registered != l.LogIndex {
		b.registered, b.marked = l.LogIndex, 0
		b.seenLast(now)
	}
	return b
}

// seenAt extends the deadline to the given time plus the broker's timeout. It never makes the deadline earlier.
func (b *brokerDeadline) seenAt(at time.Duration) {
	if d := at + b.timeout; d > b.deadline {
		b.deadline, b.guessed, b.extended, b.isUnseen = d, false, false, false
	}
}

// seenLast is like seenAt for the newest request of the broker, which also replaces a guessed deadline.
func (b *brokerDeadline) seenLast(at time.Duration) {
	if b.guessed {
		b.deadline, b.guessed, b.extended, b.isUnseen = at+b.timeout, false, false, false
	}
	b.isDeadOrphan = false
	b.seenAt(at)
}

// update calls change for those of the given brokers that are registered.
func (d *Deadlines) update(change func(e *brokerDeadline, now time.Duration), keys ...string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.clock.Now()
	for _, key := range keys {
		if e := d.entryLocked(key, now); e != nil {
			change(e, now)
		}
	}
}

// Renew extends the deadlines of brokers that have just sent a request. It returns the keys of brokers that are not
// registered or that are marked for removal. These brokers need a new registration in the log.
func (d *Deadlines) Renew(keys []string) (refused []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.clock.Now()
	for _, key := range keys {
		e := d.entryLocked(key, now)
		if e == nil || now < e.marked {
			refused = append(refused, key)
			continue
		}
		e.disconnected = 0
		e.seenLast(now)
	}
	return refused
}

// Prolong gives brokers at least one more timeout. Unlike Renew, it does not count as a request of theirs.
func (d *Deadlines) Prolong(keys []string) {
	d.update(func(e *brokerDeadline, now time.Duration) { e.deadline = max(e.deadline, now+e.timeout) }, keys...)
}

// Disconnected must be called when a peer has reported that the given brokers have closed their last connection to it.
// These brokers can still be connected to other peers.
func (d *Deadlines) Disconnected(keys []string) { d.update((*brokerDeadline).disconnect, keys...) }

func (b *brokerDeadline) disconnect(now time.Duration) {
	if b.disconnected == 0 {
		b.disconnected = max(now, 1)
	}
}

// Seen extends the deadlines of brokers that have sent a request to a read replica. Unlike Renew, it does not undo
// Disconnected, because the request can be older than the end of the connection.
func (d *Deadlines) Seen(keys []string) { d.update((*brokerDeadline).seenLast, keys...) }

// Connected undoes Disconnected for a broker that is connected to a read replica.
func (d *Deadlines) Connected(key string) {
	d.update(func(e *brokerDeadline, _ time.Duration) { e.disconnected = 0 }, key)
}

// Observe stores what all peers have answered to the question whether a broker is still alive. MarkDue then takes these
// answers into account.
func (d *Deadlines) Observe(key string, s Observation) {
	d.update(func(e *brokerDeadline, now time.Duration) {
		if e.last = s; s.Connected {
			e.disconnected = 0
		}
		if s.Seen {
			e.seenAt(now - s.Ago)
			e.isDeadOrphan = e.isDeadOrphan && s.Ago >= orphanTimeout
		} else if d.isolated {
			e.seenAt(now)
		}
	}, key)
}

// Inherit replaces the guessed deadline of a new leader by what the peers know about a broker. It reports whether the broker
// has left, so that a scan should follow.
func (d *Deadlines) Inherit(key string, s Observation) (left bool) {
	d.update(func(e *brokerDeadline, now time.Duration) {
		if left = e.guessed && s.Gone && !s.Connected; left {
			e.disconnect(now)
		}
		if s.Watched && !s.PeerBusy {
			e.seenLast(now - s.Ago)
		}
		if s.Verified {
			e.verifiedAt(now - s.VerifiedAgo)
		}
		if s.VerifiedAgo > orphanTimeout+verifyInterval { // it has outlived that probe, so it may have registered since
			e.keptUntil = now + orphanTimeout
		}
	}, key)
	return left
}

// Len returns the number of broker registrations.
func (d *Deadlines) Len() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.entries)
}

// Limits for the timeout of a broker, which is how long the broker may be silent before it is removed. Each
// registration chooses this timeout.
const (
	// With MinTimeout, a broker that sends a heartbeat every second can lose two of them.
	MinTimeout = 3 * time.Second
	// MaxTimeout limits how long clients still see a broker that has crashed together with its machine.
	MaxTimeout = time.Hour
)

// TimeoutOf returns how long a broker may be silent if its registration asks for the given number of milliseconds. 0 or
// less means the default. Log entries and snapshots can contain any number, even one that overflows a time.Duration.
func TimeoutOf(millis int64) time.Duration {
	if millis <= 0 {
		millis = fsm.DefaultTimeoutMillis
	}
	millis = min(max(millis, MinTimeout.Milliseconds()), MaxTimeout.Milliseconds())
	return time.Duration(millis) * time.Millisecond
}
