package cluster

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

// machine implements raft.FSM. It keeps the part of the replicated state that belongs to this package, such as the
// addresses of the members, and passes commands on to the [StateMachine].
//
// It also implements raft.ConfigurationStore, because the applied index must also include log entries that change the
// members. It must not implement raft.BatchingFSM: Raft would then no longer call StoreConfiguration.
type machine struct {
	app     StateMachine
	member  string // ID of this member
	applied appliedIndex
	fail    func(error) // called when this member must stop for good
	log     hclog.Logger

	// complete adds the data to a large log entry that Raft has read without its data. This function is nil if Raft
	// reads all entries with their data.
	complete func(*raft.Log) (*raft.Log, error)
	// applyTime records how long each log entry took to apply. entryApplied is called after each applied entry. Both
	// can be nil.
	applyTime    prometheus.Observer
	entryApplied func(l *raft.Log, took time.Duration)

	// noopTerm is the term of the newest no-op entry that this member wrote as the leader and has applied. When this
	// entry is applied, everything that was committed in earlier terms is applied, too.
	noopTerm atomic.Uint64

	// checked is the last log entry that this member has decoded as the leader, before it logged the entry. Applying it
	// then needs no second decoding. Only one entry is kept, because a decoded entry can take many megabytes.
	checked atomic.Pointer[decodedEntry]

	// comparison is the newest result of comparing the state of this member with that of the others.
	comparison lastComparison

	// applying is held while the replicated state and the applied index change, so that a checkpoint sees both at the
	// same log entry. It is taken before mu, and guards the field below.
	applying sync.Mutex
	wanted   *wantedCheckpoint // nil unless a comparison waits for a checkpoint

	mu      sync.Mutex // this mutex guards the fields below
	state   state
	changed chan struct{} // this channel is closed and replaced when state changes
	broken  error         // why this member has stopped applying log entries; nil = it has not stopped
}

// state is the replicated state of this package. Its map is never modified, but replaced by a changed copy.
type state struct {
	cluster string // UUID of the cluster; empty before the first command was applied
	peers   map[string]*clusterpb.Peer
	conf    configuration
	level   uint32 // feature level of the cluster
}

// applyResult is what the leader gets from Raft, as the response of raft.ApplyFuture, when a log entry is applied.
type applyResult struct {
	result []byte
	err    error
	took   time.Duration // how long the entry took to apply
}

// newMachine returns the state machine of a member. memberSince is the log index of a Raft
// configuration that contains this member; 0 = there was none yet.
func newMachine(app StateMachine, member string, memberSince uint64, fail func(error)) *machine {
	return &machine{
		app: app, member: member, fail: fail, log: hclog.NewNullLogger(),
		state: state{conf: configuration{memberSince: memberSince}, level: firstLevel}, changed: make(chan struct{}),
	}
}

// Apply implements raft.FSM. If this binary cannot apply an entry, it applies neither this entry nor any later one.
// Such an entry comes from a leader with a newer binary, because leaders log only entries that they can decode.
func (m *machine) Apply(l *raft.Log) any {
	if err := m.isBroken(); err != nil {
		return applyResult{err: err}
	}
	if m.complete != nil {
		full, err := m.complete(l)
		if err != nil {
			m.breakWith(err)
			return applyResult{err: err}
		}
		l = full
	}
	began := time.Now()
	res, err := m.advance(l)
	took := time.Since(began)
	if m.applyTime != nil {
		m.applyTime.Observe(took.Seconds())
	}
	if err != nil {
		m.breakWith(&BadEntryError{Index: l.Index, Err: err})
		return applyResult{err: err}
	}
	if m.entryApplied != nil {
		m.entryApplied(l, took)
	}
	res.took = took
	return res
}

// advance applies a log entry and makes it the newest applied one.
func (m *machine) advance(l *raft.Log) (applyResult, error) {
	m.applying.Lock()
	defer m.applying.Unlock()
	if m.wanted != nil && !l.AppendedAt.Before(m.wanted.before) {
		m.takeCheckpoint()
	}
	res, err := m.applyEntry(l)
	if err == nil {
		m.applied.setApplied(l.Index)
	}
	return res, err
}

func (m *machine) applyEntry(l *raft.Log) (applyResult, error) {
	e, err := decodeEnvelope(l.Data)
	if err != nil {
		return applyResult{}, err
	}
	if e.Term != 0 && e.Term != l.Term {
		return applyResult{err: ErrFenced}, nil // the entry was only valid in an earlier Raft term, so it has no effect and its command is not decoded
	}
	if c := m.checked.Load(); c != nil && bytes.Equal(c.raw, l.Data) && m.checked.CompareAndSwap(c, nil) {
		return c.apply(l), nil
	}
	apply, err := m.decode(e)
	if err != nil {
		return applyResult{}, err
	}
	return apply(l), nil
}

// StoreConfiguration implements raft.ConfigurationStore.
func (m *machine) StoreConfiguration(index uint64, c raft.Configuration) {
	if m.isBroken() != nil {
		return
	}
	m.applying.Lock()
	defer m.applying.Unlock()
	m.changeState(func(s *state) {
		s.conf = s.conf.next(index, membersOf(c), m.member)
		s.peers = maps.Clone(s.peers)
		maps.DeleteFunc(s.peers, func(member string, _ *clusterpb.Peer) bool { return !s.conf.members.has(member) })
	})
	m.applied.setApplied(index)
}

// changeState modifies the replicated state of this package. It closes the channel that currentState has returned, so
// that callers who wait for a change continue.
func (m *machine) changeState(do func(s *state)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	do(&m.state)
	close(m.changed)
	m.changed = make(chan struct{})
}

// currentState returns the replicated state of this package, and a channel that is closed when the state
// changes.
func (m *machine) currentState() (state, <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state, m.changed
}

func (m *machine) now() state {
	s, _ := m.currentState()
	return s
}

func (m *machine) isBroken() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.broken
}

func (m *machine) breakWith(err error) {
	m.mu.Lock()
	m.broken = err
	m.mu.Unlock()
	m.fail(err)
}

// Snapshot implements raft.FSM. It returns immediately: the returned object writes the data later, while this member
// continues to apply log entries.
func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	if err := m.isBroken(); err != nil {
		return nil, err
	}
	return &fsmSnapshot{own: storedState(m.now(), m.applied.get()), app: m.app.Snapshot(), log: m.log}, nil
}

// Restore implements raft.FSM. If it fails, the state has not changed.
//
// Restore refuses a snapshot that is older than the applied state, because clients would see older data than before.
// Raft tries to install such a snapshot if the network has delayed it.
func (m *machine) Restore(rc io.ReadCloser) error {
	defer rc.Close()
	m.applying.Lock()
	defer m.applying.Unlock()
	r := bufio.NewReader(rc)
	st := new(clusterpb.State)
	err := protodelim.UnmarshalOptions{MaxSize: maxStateSize}.UnmarshalFrom(r, st)
	if err == nil {
		err = checkLevel(st.Level, m.app.Knows())
	}
	if applied := m.applied.get(); err == nil && st.Applied < applied {
		err = fmt.Errorf("it ends at log entry %d, but entry %d is applied already", st.Applied, applied)
	}
	if err == nil {
		err = m.app.Restore(r)
	}
	if err != nil {
		return m.restoreFailed(fmt.Errorf("restore snapshot: %w", err))
	}
	m.changeState(func(s *state) {
		s.cluster, s.level = st.Cluster, max(st.Level, firstLevel)
		s.peers = make(map[string]*clusterpb.Peer, len(st.Peers))
		for _, p := range st.Peers {
			s.peers[p.Member] = p
		}
		s.conf = s.conf.fromSnapshot(st, m.member)
	})
	m.applied.setApplied(st.Applied)
	return nil
}

func (m *machine) restoreFailed(err error) error {
	if errors.Is(err, errTooOld) || errors.Is(err, ErrNewerSnapshot) {
		m.breakWith(err) // stop this member, because Raft would otherwise try to restore the same snapshot for ever
	} else {
		m.log.Error("a snapshot cannot be used", "error", err)
	}
	return err
}

var (
	_ raft.FSM                = (*machine)(nil)
	_ raft.ConfigurationStore = (*machine)(nil)
)
