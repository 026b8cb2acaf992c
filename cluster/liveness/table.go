package liveness

import (
	"iter"
	"sync"
	"time"

	"namesrv/internal/awake"
)

const (
	graceTime  = time.Minute            // extra time before a registration expires, for all brokers that were registered when this peer became the leader
	settleTime = 500 * time.Millisecond // time that a broker has for a new connection after it has closed its last one
	minRound   = 10                     // number of registrations that may always be removed together; with more than 40 brokers, a quarter of them may be
)

// markTime is how long a registration stays marked for removal. By then, the removal is applied or refused, or this
// Table is gone: a write to the log that takes 10 s ends the work of the leader, and the next leader applies its log first.
const markTime = 30 * time.Second

// incompleteTimeout is the shortest timeout of a broker whose heartbeats may go to a peer that does not answer, see
// Sighting.Incomplete. With a timeout of seconds, a follower that is briefly overloaded would cost a live broker its routes.
const incompleteTimeout = 2 * time.Minute

// Key describes one broker registration in the replicated tables.
type Key struct {
	ID         string
	Registered uint64        // log index of the registration; a new index means that the broker has registered again, which extends its deadline
	Timeout    time.Duration // time without a request after which the registration expires
}

// Table contains the deadlines of all broker registrations while this peer is the leader.
type Table struct {
	// clock stands still while this process is paused. All deadlines are times of this clock, because a paused process
	// cannot receive the requests that extend them.
	clock *awake.Clock

	mu      sync.Mutex // this mutex guards the fields below
	entries map[string]*entry
	scanned time.Duration // when Due was last called; the leader has not asked the peers about later disconnections and deadlines yet
}

// entry is what the leader knows about one registered broker. All times are those of Table.clock.
type entry struct {
	registered   uint64
	timeout      time.Duration
	deadline     time.Duration // time at which the registration expires
	extended     bool          // the deadline was extended because most brokers were silent; this happens only once until the broker sends a request
	incomplete   bool          // the last Sighting was incomplete
	peerBusy     bool          // the last Sighting lacks the answer of a busy peer, so the broker does not count as disconnected yet
	disconnected time.Duration // when the leader learned that the broker has closed its last connection to a peer; 0 if the broker is connected, as far as the leader knows
	marked       time.Duration // the registration is marked for removal until this time; 0 = it is not marked
}

// New returns the Table for a leader whose term begins now. Every registration gets its full timeout plus one minute,
// because the new leader does not know when the broker last sent a request.
func New(clock *awake.Clock, keys iter.Seq[Key]) *Table {
	t := &Table{clock: clock, entries: make(map[string]*entry)}
	t.Sync(keys)
	t.Grace()
	return t
}

// Sync makes the Table contain exactly the broker registrations in keys, which come from the replicated tables. The
// deadline of a new registration is one full timeout from now.
func (t *Table) Sync(keys iter.Seq[Key]) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.clock.Now()
	old := t.entries
	t.entries = make(map[string]*entry, len(old)) // the new map shares its keys with the tables, so the old keys can be freed
	for k := range keys {
		t.entries[k.ID] = old[k.ID]
		t.updateLocked(k, now)
	}
}

// Update adds or changes a single registration, after it has changed in the replicated tables.
func (t *Table) Update(k Key) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.updateLocked(k, t.clock.Now())
}

func (t *Table) updateLocked(k Key, now time.Duration) {
	e := t.entries[k.ID]
	if e == nil {
		e = &entry{}
		t.entries[k.ID] = e
	}
	e.timeout = k.Timeout
	if e.registered != k.Registered {
		e.registered, e.marked = k.Registered, 0
		e.heardAt(now)
	}
}

// heardAt extends the deadline to the given time plus the broker's timeout. It never makes the deadline earlier.
func (e *entry) heardAt(at time.Duration) {
	if d := at + e.timeout; d > e.deadline {
		e.deadline, e.extended = d, false
	}
}

// Forget deletes the deadline of a broker that is no longer registered.
func (t *Table) Forget(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.entries, id)
}

// Grace sets every deadline to the timeout of the broker plus one minute, counted from now. The caller uses it after a
// backup has replaced the tables, because no broker can have sent a request for its restored registration yet.
func (t *Table) Grace() {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.clock.Now()
	for _, e := range t.entries {
		e.heardAt(now + graceTime)
	}
}

// Renew extends the deadlines of brokers that have just sent a request. It returns the keys of brokers that are not
// registered or that are marked for removal. These brokers need a new registration in the log.
func (t *Table) Renew(keys []string) (refused []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.clock.Now()
	for _, k := range keys {
		e := t.entries[k]
		if e == nil || now < e.marked {
			refused = append(refused, k)
			continue
		}
		e.disconnected = 0
		e.heardAt(now)
	}
	return refused
}

// Disconnected must be called when a peer has reported that the given brokers have closed their last connection to it.
// These brokers can still be connected to other peers.
func (t *Table) Disconnected(keys []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.clock.Now()
	for _, k := range keys {
		if e := t.entries[k]; e != nil && e.disconnected == 0 {
			e.disconnected = max(now, 1)
		}
	}
}

// Heard extends the deadlines of brokers that have sent a request to a read replica. Unlike Renew, it does not undo
// Disconnected, because the request can be older than the end of the connection.
func (t *Table) Heard(keys []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.clock.Now()
	for _, k := range keys {
		if e := t.entries[k]; e != nil {
			e.heardAt(now)
		}
	}
}

// Connected undoes Disconnected for a broker that is connected to a read replica.
func (t *Table) Connected(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if e := t.entries[id]; e != nil {
		e.disconnected = 0
	}
}

// Sighting combines the answers of all peers to the question whether a broker is still alive.
type Sighting struct {
	Connected bool          // the broker has an open connection to some peer
	Heard     bool          // the broker has sent a request to some peer
	Ago       time.Duration // time since the last sign of life of the broker; only set if Heard is true

	// Incomplete means that one peer has not answered, and that the broker has not registered at
	// some other peer. The heartbeats may then go only to the missing peer, for example through a load balancer.
	Incomplete bool

	// PeerBusy means that one peer is running, but has not answered in time. The broker may be
	// connected to that peer, whatever the others have seen.
	PeerBusy bool
}

// Seen stores what all peers have answered to the question whether a broker is still alive. MarkDue then takes these
// answers into account.
func (t *Table) Seen(id string, s Sighting) {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := t.entries[id]
	if e == nil {
		return
	}
	e.incomplete, e.peerBusy = s.Incomplete || s.PeerBusy, s.PeerBusy
	if s.Connected {
		e.disconnected = 0
	}
	if s.Heard {
		e.heardAt(t.clock.Now() - s.Ago)
	}
}

// Len returns the number of broker registrations.
func (t *Table) Len() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.entries)
}
