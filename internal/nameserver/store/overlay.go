package store

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"namesrv/fsm"
	"namesrv/internal/nameserver/reginterval"
	"namesrv/remoting/protocol"
)

// Source gives the newest version of some tables: the stored ones, or the overlay.
type Source interface{ State() *fsm.State }

// repeatTime is the time in which a broker repeats all its topics, even if one round fails.
const repeatTime = 2 * reginterval.Max

// Overlay is what clients get: the stored tables with the journal applied. The journal has what brokers have said to this peer and the
// log has not settled yet. Neither reaches a snapshot or a checksum.
type Overlay struct {
	stored Source
	built  atomic.Pointer[builtOverlay] // nil while the journal is empty
	grown  chan struct{}

	mu      sync.Mutex                  // this mutex guards the fields below, and all changes of built
	journal map[string][]*OverlayEntry  // by broker name, in the order of arrival
	ends    map[string]fsm.JournalEntry // the last end of each broker, by its key; see restart.go
	index   uint64                      // of the newest entry
}

type builtOverlay struct {
	from, state *fsm.State
	keepUntil   time.Time // a large journal is applied again only so often that this takes a tenth of a processor
}

func (b *builtOverlay) isGoodFor(stored *fsm.State) bool {
	return b.from == stored || time.Now().Before(b.keepUntil)
}

// OverlayEntry is one command in the journal.
type OverlayEntry struct {
	fsm.JournalEntry
	At     time.Time
	Policy string // the access policy that has allowed it
	// IsSilence marks the removal of a broker that this peer no longer hears, or that was displaced. It only hides the broker, and never reaches the log.
	IsSilence bool
	IsDoubted atomic.Bool // the leader has got the entry, but the broker has not answered accordingly

	arrived time.Time     // before At, if the request has waited for the log
	index   uint64        // stands for the log index in the overlay
	lostID  *int64        // the ID from which the hidden broker was displaced; nil in other entries
	settled atomic.Uint64 // log index from which the stored tables know the outcome; 0 until the leader has answered
}

// Settle notes that the log up to an index has stored or refused the entry.
func (e *OverlayEntry) Settle(index uint64) { e.settled.Store(index) }

// IsSettledAt reports whether tables with the given log index no longer need the entry.
func (e *OverlayEntry) IsSettledAt(index uint64) bool {
	return e.settled.Load() != 0 && e.settled.Load() <= index
}

// IsPending reports whether the leader has yet to get the entry.
func (e *OverlayEntry) IsPending() bool { return !e.IsSilence && e.settled.Load() == 0 }

func newOverlay(stored Source) *Overlay {
	return &Overlay{stored: stored, grown: make(chan struct{}, 1), journal: make(map[string][]*OverlayEntry), ends: make(map[string]fsm.JournalEntry)}
}

// IsInUse reports whether the journal has entries. Otherwise, the overlay is the stored tables.
func (o *Overlay) IsInUse() bool { return o.built.Load() != nil }

// State returns the overlay. A large journal takes a while to apply again, so only one caller waits for that.
func (o *Overlay) State() *fsm.State {
	built, stored := o.built.Load(), o.stored.State()
	switch {
	case built == nil:
		return stored
	case built.isGoodFor(stored) || !o.mu.TryLock():
		return built.state
	}
	defer o.mu.Unlock()
	return o.buildLocked().state
}

// buildLocked applies the journal to the stored tables, and drops the entries that these have superseded. A broker's last word stays
// if it is its end, because the newer registration can be one that has waited for the log. The leader finds that out.
func (o *Overlay) buildLocked() *builtOverlay {
	stored, began := o.stored.State(), time.Now()
	hasEnded := make(map[string]bool)
	for _, entries := range o.journal {
		for _, e := range entries {
			hasEnded[e.Key] = e.IsEnd() && !e.IsSilence
		}
	}
	o.deleteLocked(func(e *OverlayEntry) bool { return !hasEnded[e.Key] && stored.HasSuperseded(e.JournalEntry) })
	built := &builtOverlay{from: stored, state: stored.Fork()}
	entries := slices.Concat(slices.Collect(maps.Values(o.journal))...)
	slices.SortFunc(entries, func(a, b *OverlayEntry) int {
		return cmp.Or(a.arrived.Compare(b.arrived), cmp.Compare(a.index, b.index))
	})
	for _, e := range entries {
		built.state, _ = built.state.WithJournalEntry(e.JournalEntry, e.index, e.At.UnixMilli())
	}
	if took := time.Since(began); took > 10*time.Millisecond {
		built.keepUntil = began.Add(10 * took)
	}
	if len(entries) == 0 {
		o.built.Store(nil)
	} else {
		o.built.Store(built)
	}
	return built
}

func (o *Overlay) deleteLocked(matches func(*OverlayEntry) bool) (found bool) {
	for group, before := range o.journal {
		left := slices.DeleteFunc(before, matches)
		if o.journal[group], found = left, found || len(left) < len(before); len(left) == 0 {
			delete(o.journal, group)
		}
	}
	return found
}

// Add applies a command to the overlay, and keeps it unless it is refused. It also keeps a registration that changes nothing here,
// because the majority may have removed the broker. Notices to brokers are dropped.
func (o *Overlay) Add(command []byte, arrival Arrival, isSilence bool) (fsm.Result, error) {
	entry, err := fsm.DecodeJournalEntry(command, arrival.since)
	if err != nil {
		return fsm.Result{}, err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	built := o.built.Load()
	if built == nil || !built.isGoodFor(o.stored.State()) {
		built = o.buildLocked()
	}
	if entry.IsEnd() {
		if !entry.Ends(built.state) {
			return fsm.Result{Code: protocol.Success}, nil
		}
		arrival.at = time.Now() // it must follow the registration that it names
	}
	o.index = max(o.index, entry.Since) + 1
	e := &OverlayEntry{JournalEntry: entry, At: time.Now(), Policy: built.from.AccessPolicy(), IsSilence: isSilence, arrived: arrival.at, index: o.index}
	next, res := built.state.WithJournalEntry(entry, e.index, e.At.UnixMilli())
	if res.Code != protocol.Success || !res.Changed && (res.Conflict || next.BrokerGroup(entry.Group) == nil) {
		return res, nil
	}
	o.rememberEndLocked(e)
	isSuperseded := built.from.HasSuperseded(entry)
	if wasPassed := o.insertLocked(e, built.state, next, isSuperseded); wasPassed || isSuperseded {
		o.buildLocked()
	} else {
		o.built.Store(&builtOverlay{built.from, next, built.keepUntil})
	}
	select {
	case o.grown <- struct{}{}:
	default:
	}
	return res, nil
}

// insertLocked puts an entry in its place, and reports whether others have arrived while it was waiting for the log.
func (o *Overlay) insertLocked(e *OverlayEntry, before, after *fsm.State, isSuperseded bool) (wasPassed bool) {
	var entries, later []*OverlayEntry
	for _, other := range o.journal[e.Group] {
		if other.arrived.After(e.arrived) {
			later = append(later, other)
		} else if e.IsSilence || !e.Replaces(other.JournalEntry, time.Since(other.At) > repeatTime) {
			entries = append(entries, other)
		}
	}
	wasPassed = len(later) > 0
	if broker := after.RegisteredByKey(e.Key); broker != nil && !isSuperseded {
		// A later entry may have displaced the broker from an ID that it had already given up.
		later = slices.DeleteFunc(later, func(other *OverlayEntry) bool {
			return other.Key == e.Key && other.lostID != nil && *other.lostID != broker.ID
		})
	}
	tail := append([]*OverlayEntry{e}, later...)
	if !isSuperseded { // otherwise, buildLocked drops e, so it displaces nobody
		tail = o.withHiddenLocked(tail, before, after)
	}
	replacesIt := func(other *OverlayEntry) bool { return !other.IsSilence && other.Replaces(e.JournalEntry, false) }
	if slices.ContainsFunc(later, replacesIt) { // it would have left the journal if it had been there first
		tail = tail[1:]
	}
	o.journal[e.Group] = append(entries, tail...)
	return wasPassed
}

// withHiddenLocked returns the entries, each followed by those that hide the brokers it displaces. The two states are
// from before and after the first entry.
func (o *Overlay) withHiddenLocked(entries []*OverlayEntry, before, after *fsm.State) (all []*OverlayEntry) {
	for i, e := range entries {
		if i > 0 {
			before = after
			after, _ = before.WithJournalEntry(e.JournalEntry, e.index, e.At.UnixMilli())
		}
		all = append(all, e)
		all = append(all, o.hideDisplacedLocked(e, before, after, entries[i+1:])...)
	}
	return all
}

// hideDisplacedLocked returns entries that hide the brokers whose place an entry has taken. Otherwise, they would return when
// the end of their successor replaces that entry. It skips brokers that have a later entry.
func (o *Overlay) hideDisplacedLocked(by *OverlayEntry, before, after *fsm.State, later []*OverlayEntry) (hidden []*OverlayEntry) {
	if before.BrokerGroup(by.Group) == nil {
		return nil
	}
	for l := range before.RegisteredBrokersOf(before.BrokerGroup(by.Group)) {
		key := fsm.Key(l.Cluster, l.Broker, l.Addr)
		isDisplaced := key != by.Key && after.RegisteredByKey(key) == nil
		if isDisplaced && !slices.ContainsFunc(later, func(e *OverlayEntry) bool { return e.Key == key }) {
			removal := fsm.Removal{Key: key, LogIndex: l.LogIndex, Why: "another broker has registered with its id"}
			command := fsm.RemoveBrokers([]fsm.Removal{removal}).Encode(fsm.Level) // it never leaves this peer
			if end, err := fsm.DecodeJournalEntry(command, by.Since); err == nil {
				o.index++
				hidden = append(hidden, &OverlayEntry{
					JournalEntry: end, At: by.At, IsSilence: true, arrived: by.arrived, index: o.index, lostID: new(l.ID),
				})
			}
		}
	}
	return hidden
}

// unhide shows a broker again that was hidden for its silence, and reports whether its group has changes that must reach the
// log before the next one.
func (o *Overlay) unhide(group, key string) (mustQueue bool) {
	if !o.IsInUse() {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if isHidden := func(e *OverlayEntry) bool { return e.IsSilence && e.Key == key }; slices.ContainsFunc(o.journal[group], isHidden) {
		o.deleteLocked(isHidden)
		o.buildLocked()
	}
	return slices.ContainsFunc(o.journal[group], func(e *OverlayEntry) bool { return e.IsPending() && (e.IsEnd() || !e.IsDoubted.Load()) })
}

// dropReplayedEnds must follow a change that has bypassed the journal, where an end that was already replayed would hide
// the broker. The group's other settled entries go with it. Without an end, they stay until the replay is over,
// because each drop rebuilds the overlay.
func (o *Overlay) dropReplayedEnds(group string, applied uint64) {
	isReplayed := func(e *OverlayEntry) bool { return e.Group == group && e.IsSettledAt(applied) }
	if ends := o.Entries(func(e *OverlayEntry) bool { return isReplayed(e) && e.IsEnd() }); len(ends) > 0 {
		o.Drop(isReplayed)
	}
}

// Grown returns a channel that holds a value after an entry was added.
func (o *Overlay) Grown() <-chan struct{} { return o.grown }

// Drop removes entries from the journal. The function must not wait.
func (o *Overlay) Drop(matches func(*OverlayEntry) bool) {
	if !o.IsInUse() {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.deleteLocked(matches) {
		o.buildLocked()
	}
}

// Entries returns some entries of the journal by their groups. The function must not wait.
func (o *Overlay) Entries(matches func(*OverlayEntry) bool) map[string][]*OverlayEntry {
	if !o.IsInUse() {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	found := make(map[string][]*OverlayEntry)
	for group, entries := range o.journal {
		for _, e := range entries {
			if matches(e) {
				found[group] = append(found[group], e)
			}
		}
	}
	return found
}

// Differences returns the sorted names of the broker groups that differ from the stored tables.
func (o *Overlay) Differences() []string {
	built := o.built.Load()
	if built == nil {
		return nil
	}
	base, names := built.from.Fork(), make(map[string]bool)
	for _, state := range []*fsm.State{base, built.state} {
		for _, l := range state.RegisteredBrokers() {
			if !built.state.HasSameEntries(base, l) {
				names[l.Broker] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}
