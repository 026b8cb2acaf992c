package applier

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/encoding/protodelim"

	"namesrv/cluster/clusterpb"
)

// Applier implements raft.FSM. It keeps the part of the replicated state that belongs to this package, such as the
// addresses of the members, and passes commands on to the [StateMachine].
//
// It also implements raft.ConfigurationStore, because the applied index must also include log entries that change the
// members. It must not implement raft.BatchingFSM: Raft would then no longer call StoreConfiguration.
type Applier struct {
	app     StateMachine
	member  string // ID of this member
	Applied AppliedIndex
	Watches OutcomeWatches
	fail    func(error) // called when this member must stop for good
	Log     hclog.Logger

	// Complete adds the data to a large log entry that Raft has read without its data. This function is nil if Raft
	// reads all entries with their data.
	Complete func(*raft.Log) (*raft.Log, error)
	// ApplyTime records how long each log entry took to apply. EntryApplied is called after each applied entry. Both
	// can be nil.
	ApplyTime    prometheus.Observer
	EntryApplied func(l *raft.Log, took time.Duration)

	// NoopTerm is the term of the newest no-op entry that this member wrote as the leader and has applied. When this
	// entry is applied, everything that was committed in earlier terms is applied, too.
	NoopTerm atomic.Uint64

	// checked is the last log entry that this member has decoded as the leader, before it logged the entry. Applying it
	// then needs no second decoding. Only one entry is kept, because a decoded entry can take many megabytes.
	checked atomic.Pointer[decodedEntry]

	// applying is held while the replicated state and the applied index change, so that a checkpoint sees both at the
	// same log entry. It is taken before mu, and guards the field below.
	applying sync.Mutex
	wanted   *checkpointRequest // nil unless a comparison waits for a checkpoint

	mu      sync.Mutex // this mutex guards the fields below
	state   State
	changed chan struct{} // this channel is closed and replaced when state changes
	broken  error         // why this member has stopped applying log entries; nil = it has not stopped
}

// State is the replicated state of this package. Its map is never modified, but replaced by a changed copy.
type State struct {
	Cluster string // UUID of the cluster; empty before the first command was applied
	Peers   map[string]*clusterpb.Peer
	Conf    Configuration
	Level   uint32 // feature level of the cluster

	replicas []string // sorted IDs of the members with the role of a replica, see IsReplica; never modified
}

// Result is what the leader gets from Raft, as the response of raft.ApplyFuture, when a log entry is applied.
type Result struct {
	Value []byte
	Err   error
	Took  time.Duration // how long the entry took to apply
}

// New returns the state machine of a member. memberSince is the log index of a Raft
// configuration that contains this member; 0 = there was none yet.
func New(app StateMachine, member string, memberSince uint64, fail func(error)) *Applier {
	return &Applier{
		app: app, member: member, fail: fail, Log: hclog.NewNullLogger(),
		state: State{Conf: Configuration{MemberSince: memberSince}, Level: FirstLevel}, changed: make(chan struct{}),
	}
}

// Apply implements raft.FSM. If this binary cannot apply an entry, it applies neither this entry nor any later one.
// Such an entry comes from a leader with a newer binary, because leaders log only entries that they can decode.
func (a *Applier) Apply(l *raft.Log) any {
	if err := a.Broken(); err != nil {
		return Result{Err: err}
	}
	if a.Complete != nil {
		full, err := a.Complete(l)
		if err != nil {
			a.breakWith(err)
			return Result{Err: err}
		}
		l = full
	}
	began := time.Now()
	res, err := a.advance(l)
	took := time.Since(began)
	if a.ApplyTime != nil {
		a.ApplyTime.Observe(took.Seconds())
	}
	if err != nil {
		a.breakWith(&BadEntryError{Index: l.Index, Err: err})
		return Result{Err: err}
	}
	if a.EntryApplied != nil {
		a.EntryApplied(l, took)
	}
	res.Took = took
	return res
}

// advance applies a log entry and makes it the newest applied one.
func (a *Applier) advance(l *raft.Log) (Result, error) {
	a.applying.Lock()
	defer a.applying.Unlock()
	if a.wanted != nil && !l.AppendedAt.Before(a.wanted.before) {
		a.takeCheckpoint()
	}
	e, err := DecodeEnvelope(l.Data)
	if err != nil {
		return Result{}, err
	}
	res, err := a.applyEntry(l, e)
	if err == nil {
		a.Applied.setApplied(l.Index)
		a.Watches.applied(l, e.Id, res)
	}
	return res, err
}

func (a *Applier) applyEntry(l *raft.Log, e *clusterpb.Envelope) (Result, error) {
	if e.Term != 0 && e.Term != l.Term {
		return Result{Err: ErrFenced}, nil // the entry was only valid in an earlier Raft term, so it has no effect and its command is not decoded
	}
	if c := a.checked.Load(); c != nil && bytes.Equal(c.raw, l.Data) && a.checked.CompareAndSwap(c, nil) {
		return c.apply(l), nil
	}
	apply, err := a.decode(e)
	if err != nil {
		return Result{}, err
	}
	return apply(l), nil
}

// StoreConfiguration implements raft.ConfigurationStore.
func (a *Applier) StoreConfiguration(index uint64, c raft.Configuration) {
	if a.Broken() != nil {
		return
	}
	a.applying.Lock()
	defer a.applying.Unlock()
	a.changeState(func(s *State) {
		s.Conf = s.Conf.next(index, MembersOf(c), a.member)
		s.Peers = maps.Clone(s.Peers)
		maps.DeleteFunc(s.Peers, func(member string, _ *clusterpb.Peer) bool { return !s.Conf.Members.Has(member) })
		s.dropUnusedRoles()
	})
	a.Applied.setApplied(index)
}

// changeState modifies the replicated state of this package. It closes the channel that CurrentState has returned, so
// that callers who wait for a change continue.
func (a *Applier) changeState(do func(s *State)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	do(&a.state)
	close(a.changed)
	a.changed = make(chan struct{})
}

// CurrentState returns the replicated state of this package, and a channel that is closed when the state
// changes.
func (a *Applier) CurrentState() (State, <-chan struct{}) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.state, a.changed
}

func (a *Applier) Now() State {
	s, _ := a.CurrentState()
	return s
}

func (a *Applier) Broken() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.broken
}

func (a *Applier) breakWith(err error) {
	a.mu.Lock()
	a.broken = err
	a.mu.Unlock()
	a.fail(err)
}

// Snapshot implements raft.FSM. It returns immediately: the returned object writes the data later, while this member
// continues to apply log entries.
func (a *Applier) Snapshot() (raft.FSMSnapshot, error) {
	if err := a.Broken(); err != nil {
		return nil, err
	}
	return &fsmSnapshot{own: storedState(a.Now(), a.Applied.Get()), app: a.app.Snapshot(), log: a.Log}, nil
}

// Restore implements raft.FSM. If it fails, the state has not changed.
//
// Restore refuses a snapshot that is older than the applied state, because clients would see older data than before.
// Raft tries to install such a snapshot if the network has delayed it.
func (a *Applier) Restore(rc io.ReadCloser) error {
	defer rc.Close()
	a.applying.Lock()
	defer a.applying.Unlock()
	r := bufio.NewReader(rc)
	st := new(clusterpb.State)
	err := protodelim.UnmarshalOptions{MaxSize: maxStateSize}.UnmarshalFrom(r, st)
	if err == nil {
		err = CheckLevel(st.Level, a.app.Knows())
	}
	if applied := a.Applied.Get(); err == nil && st.Applied < applied {
		err = fmt.Errorf("it ends at log entry %d, but entry %d has already been applied", st.Applied, applied)
	}
	if err == nil {
		err = a.app.Restore(r)
	}
	if err != nil {
		return a.restoreFailed(fmt.Errorf("restore snapshot: %w", err))
	}
	a.changeState(func(s *State) {
		s.Cluster, s.Level, s.replicas = st.Cluster, max(st.Level, FirstLevel), st.Replicas
		s.Peers = make(map[string]*clusterpb.Peer, len(st.Peers))
		for _, p := range st.Peers {
			s.Peers[p.Member] = p
		}
		s.Conf = s.Conf.fromSnapshot(st, a.member)
	})
	a.Applied.setApplied(st.Applied)
	a.Watches.skipped()
	return nil
}

func (a *Applier) restoreFailed(err error) error {
	if errors.Is(err, errTooOld) || errors.Is(err, ErrNewerSnapshot) {
		a.breakWith(err) // stop this member, because Raft would otherwise try to restore the same snapshot for ever
	} else {
		a.Log.Error("a snapshot cannot be used", "error", err)
	}
	return err
}

var (
	_ raft.FSM                = (*Applier)(nil)
	_ raft.ConfigurationStore = (*Applier)(nil)
)
