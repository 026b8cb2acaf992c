package presence

import (
	"iter"
	"sync"
	"time"

	"namesrv/cluster/liveness"
	"namesrv/fsm"
	"namesrv/internal/awake"
	"namesrv/nameserver/store"
)

// deadlineTable holds the time by which each registered broker must send the next sign of life. Deadlines exist only
// while this peer is the Raft leader. Each term begins with new ones, since a new leader does not know when its
// predecessor last heard from each broker.
type deadlineTable struct {
	tables *store.Tables

	mu       sync.Mutex      // this mutex guards the fields below
	table    *liveness.Table // deadline of each broker; nil while this peer is not the leader
	synced   fsm.Version     // version of the broker registrations when the deadlines were last compared with them
	restored fsm.Version     // version number that changes when a backup is restored
}

// createDeadlines creates new deadlines when this peer becomes the leader. Every registered broker gets its full
// timeout and a grace period, measured by the given clock.
func (d *deadlineTable) createDeadlines(clock *awake.Clock) {
	state := d.tables.State()
	table := liveness.New(clock, registeredKeys(state))
	d.mu.Lock()
	defer d.mu.Unlock()
	d.table, d.synced, d.restored = table, state.LivesVersion(), state.Restored()
}

func (d *deadlineTable) end() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.table = nil
}

// currentTable returns the deadlines of all registered brokers, after updating them from the newest registrations. The
// result is nil while this peer is not the leader.
func (d *deadlineTable) currentTable() *liveness.Table {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.table == nil {
		return nil
	}
	state := d.tables.State()
	if v := state.LivesVersion(); v != d.synced {
		d.table.Sync(registeredKeys(state))
		if v := state.Restored(); v != d.restored {
			d.table.Grace()
			d.restored = v
		}
		d.synced = v
	}
	return d.table
}

// renew extends the deadlines of brokers that are registering again. It returns the brokers whose registrations must be
// written to the Raft log, because the leader does not know them or is removing them. A new leader may not have created
// its deadlines yet. In this case, the result is empty, because every broker will get its full timeout anyway.
func (d *deadlineTable) renew(keys []string) (refused []string) {
	t := d.updatedTable(keys)
	if t == nil {
		return nil
	}
	return t.Renew(keys)
}

// updatedTable returns all deadlines, after updating those of the given brokers from their newest registrations. It
// does not compare the registrations of all brokers, because this would slow down each registration if there are many
// brokers. The next scan for silent brokers compares them all.
func (d *deadlineTable) updatedTable(keys []string) *liveness.Table {
	d.mu.Lock()
	t := d.table
	d.mu.Unlock()
	if t == nil {
		return nil
	}
	state := d.tables.State()
	for _, id := range keys {
		if l := state.LiveByKey(id); l != nil {
			t.Update(keyOfLive(id, l))
		} else {
			t.Forget(id)
		}
	}
	return t
}

func keyOfLive(id string, l *fsm.Live) liveness.Key {
	return liveness.Key{ID: id, Registered: l.Registered, Timeout: TimeoutOf(l.TimeoutMillis)}
}

func registeredKeys(s *fsm.State) iter.Seq[liveness.Key] {
	return func(yield func(liveness.Key) bool) {
		for key, l := range s.Lives() {
			if !yield(keyOfLive(key, l)) {
				return
			}
		}
	}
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
