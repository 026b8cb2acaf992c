package store

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"
	"weak"

	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// Tables is the state machine that the Raft cluster replicates. It adapts package fsm to cluster.StateMachine.
type Tables struct {
	Overlay *Overlay // what clients get; never nil

	fsm     *fsm.FSM
	notices chan QueuedNotice // notices that the leader has to send to brokers

	checksum atomic.Pointer[stateChecksum] // the checksum that was computed last

	mu      sync.Mutex    // this mutex guards the field below
	changed chan struct{} // this channel is closed and replaced when the history changes
}

// maxNotices is how many notices may wait. Older ones are dropped, because brokers also ask regularly.
const maxNotices = 256

// QueuedNotice is a notice for the brokers of one group, with the index of the Raft log entry that has changed the
// smallest broker id of this group.
type QueuedNotice struct {
	Index  uint64
	Notice fsm.MinIDNotice
}

// NewTables returns empty tables.
func NewTables() *Tables {
	t := &Tables{fsm: fsm.New(), notices: make(chan QueuedNotice, maxNotices), changed: make(chan struct{})}
	t.Overlay = newOverlay(t)
	return t
}

// State returns the newest tables. A State never changes: a later command makes a new one.
func (t *Tables) State() *fsm.State { return t.fsm.State() }

// Knows implements cluster.StateMachine.
func (t *Tables) Knows() uint32 { return fsm.Level }

// MinLevel implements cluster.StateMachine.
func (t *Tables) MinLevel() uint32 { return fsm.MinLevel }

// Needs implements cluster.StateMachine.
func (t *Tables) Needs(command []byte) uint32 { return fsm.Needs(command) }

// Decode implements cluster.StateMachine.
func (t *Tables) Decode(command []byte) (decoded any, err error) {
	return fsm.Decode(command)
}

// Refusal implements applier.Refuser. All peers propose a broker's new topic, and the first copy outdates the others.
func (t *Tables) Refusal(command []byte) []byte {
	if !t.State().IsStale(command) {
		return nil
	}
	return fsm.EncodeResult(fsm.Result{Code: protocol.SystemError, Remark: fsm.RemarkStale})
}

// Subject implements applier.Subjects.
func (t *Tables) Subject(command []byte) string { return fsm.SubjectOf(command) }

// Apply implements cluster.StateMachine.
func (t *Tables) Apply(index uint64, logged time.Time, decoded any) []byte {
	before := t.State().History().Last()
	res := t.fsm.Apply(index, logged.UnixMilli(), decoded.(fsm.Command))
	if t.State().History().Last() != before {
		t.announce()
	}
	if t.State().Settings().NotifyMinBrokerIDChanged {
		for _, notice := range res.Notices {
			t.queueNotice(index, notice)
		}
	}
	return fsm.EncodeResult(res)
}

// Changed returns a channel that is closed as soon as the replicated history of changes contains a new event.
func (t *Tables) Changed() <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.changed
}

func (t *Tables) announce() {
	t.mu.Lock()
	defer t.mu.Unlock()
	close(t.changed)
	t.changed = make(chan struct{})
}

// Notices returns the queue of notices that the leader has to send to brokers.
func (t *Tables) Notices() <-chan QueuedNotice { return t.notices }

// queueNotice queues a notice to brokers that a log entry has caused. Only the leader sends notices. On a follower,
// the queue becomes full and drops its oldest notices.
func (t *Tables) queueNotice(index uint64, notice fsm.MinIDNotice) {
	for {
		select {
		case t.notices <- QueuedNotice{Index: index, Notice: notice}:
			return
		default:
		}
		select {
		case <-t.notices:
		default:
		}
	}
}

// Snapshot implements cluster.StateMachine.
func (t *Tables) Snapshot() func(io.Writer) error {
	state := t.State()
	return func(w io.Writer) error { return state.WriteSnapshot(w, fsm.SnapshotOrigin{}) }
}

// Checksum implements cluster.StateMachine. It computes the checksum only if the state has changed since the last time.
func (t *Tables) Checksum() (version uint32, compute func() ([]byte, error)) {
	state := t.State()
	return fsm.ChecksumVersion, func() ([]byte, error) {
		if last := t.checksum.Load(); last != nil && last.state.Value() == state {
			return last.sum, nil
		}
		sum, err := state.Checksum()
		if err == nil {
			t.checksum.Store(&stateChecksum{state: weak.Make(state), sum: sum})
		}
		return sum, err
	}
}

// stateChecksum is the checksum of one state. It does not keep this state in memory.
type stateChecksum struct {
	state weak.Pointer[fsm.State]
	sum   []byte
}

// Restore implements cluster.StateMachine.
func (t *Tables) Restore(r io.Reader) error {
	err := t.fsm.RestoreSnapshot(r)
	switch {
	case errors.Is(err, fsm.ErrSnapshotVersion):
		return fmt.Errorf("tables: %w: %w", cluster.ErrNewerSnapshot, err)
	case err != nil:
		return fmt.Errorf("tables: %w", err)
	}
	t.announce()
	return nil
}
