package store

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"namesrv/cluster"
	"namesrv/fsm"
)

// Source gives the newest version of some tables: the stored ones, or the copy.
type Source interface{ State() *fsm.State }

// Copy holds the private tables of a peer that is alone. They begin as the stored tables at the first change, and never reach
// the log, a snapshot or a checksum.
type Copy struct {
	stored Source

	changing sync.Mutex // this mutex is held while the copy is changed or dropped, and guards Fork.index
	fork     atomic.Pointer[Fork]
}

// Fork is one copy, from its first change until it is dropped.
type Fork struct {
	*fsm.FSM
	Base  *fsm.State // the tables before the first change
	Began uint64     // registrations with a higher index are newer than Base, in the copy and in the stored tables
	index uint64
}

// State returns the tables that clients get: the copy if there is one, and otherwise the stored tables. The copy has the
// drains, views and options of the stored tables, which still change if this peer is only slow, or has a leader again.
func (c *Copy) State() *fsm.State {
	f := c.Fork()
	if f == nil {
		return c.stored.State()
	}
	if !f.State().HasSettingsOf(c.stored.State()) {
		c.changing.Lock()
		defer c.changing.Unlock()
		f.TakeSettingsOf(c.stored.State())
	}
	return f.State()
}

// Fork returns the present copy, or nil if there is none.
func (c *Copy) Fork() *Fork { return c.fork.Load() }

// Apply applies a command to the copy, and returns its encoded result. Notices to brokers are dropped.
func (c *Copy) Apply(command []byte) ([]byte, error) {
	decoded, err := fsm.Decode(command)
	if err != nil {
		return nil, err
	}
	c.changing.Lock()
	defer c.changing.Unlock()
	f := c.Fork()
	if f == nil {
		tables, last := c.stored.State().Fork()
		f = &Fork{FSM: tables, Base: tables.State(), Began: last, index: last}
	}
	f.index++
	res := f.Apply(f.index, time.Now().UnixMilli(), decoded)
	if f.State() != f.Base {
		c.fork.Store(f)
	}
	return fsm.EncodeResult(res), nil
}

// Drop ends the copy, unless it has changed since the given version. It reports whether there is no copy any more.
func (c *Copy) Drop(handedOver *fsm.State) bool {
	c.changing.Lock()
	defer c.changing.Unlock()
	if f := c.Fork(); f != nil && f.State() != handedOver {
		return false
	}
	c.fork.Store(nil)
	return true
}

// Differences returns the sorted names of the broker groups that the copy has changed.
func (c *Copy) Differences() []string {
	f := c.Fork()
	if f == nil {
		return nil
	}
	now, names := f.State(), make(map[string]bool)
	for _, state := range []*fsm.State{f.Base, now} {
		for _, l := range state.Lives() {
			if !now.HasSameEntries(f.Base, l) {
				names[l.Broker] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// UseCopy gives the store a second one for the copy. Its group must apply commands to the copy, and wait for nobody. UseCopy
// must be called before the first request.
func (s *Store) UseCopy(alone Group) {
	s.onCopy = New(Config{Tables: s.Tables, Group: alone, NodeID: s.NodeID})
	s.onCopy.source = s.Tables.Copy
}

// IsCopy reports whether this is the store for the copy.
func (s *Store) IsCopy() bool { return s.source != s.Tables }

// FollowsAlone reports whether this peer is alone, and lets brokers change its copy.
func (s *Store) FollowsAlone() bool {
	return s.onCopy != nil && s.WithoutLeader != AnswerNothing && s.Group.IsAlone() && s.Group.HasLastKnownState()
}

// OrAlone runs a change that a broker has asked for. If it fails because this peer is alone, OrAlone runs it again with the
// store for the copy.
func OrAlone[T any](ctx context.Context, s *Store, change func(*Store) (T, error)) (T, error) {
	result, err := change(s)
	if !errors.Is(err, cluster.ErrNoLeader) && !errors.Is(err, cluster.ErrUnknownOutcome) || !s.FollowsAlone() {
		return result, err
	}
	markUnconfirmed(ctx)
	return change(s.onCopy)
}
