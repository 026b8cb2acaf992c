package fsm

import (
	"bytes"
	"cmp"
	"compress/flate"
	"errors"
	"fmt"
	"iter"
	"math"

	"namesrv/fsm/fsmpb"
	"namesrv/fsm/history"
	"namesrv/fsm/table"
	"namesrv/remoting/protocol"
)

// ErrRestoreTooLarge says that a backup does not fit into one log entry, even without its
// topics and its KV table.
var ErrRestoreTooLarge = errors.New("backup too large: its settings and brokers do not fit into one log entry")

// Restore is the command that replaces all tables and settings by those of a backup.
type Restore struct {
	snapshot []byte // compressed

	// RoutesLeftOut is set when the command has no room for the topics of the brokers. The topics are then missing for up to
	// 30 seconds, until the brokers have sent them again.
	RoutesLeftOut bool

	// KVLeftOut is set when the KV table did not fit into the command. The command then keeps
	// the present KV table, and the caller applies [State.KVCommands] afterwards.
	KVLeftOut bool
}

// envelopeSize is an upper bound for the bytes that package cluster adds to a command.
const envelopeSize = 1 << 10

// NewRestore returns the command that restores a backup. If the compressed backup exceeds 4 MiB, the command leaves
// out parts of it, see [Restore]. This is rare, because a million queue entries compress to less than 0.3 MB.
func NewRestore(saved *State) (Restore, error) {
	return newRestore(saved, MaxCommand-envelopeSize-2*maxSummary)
}

// KeepingController returns the backup s as it should be restored over the tables now. A restore keeps the controller
// groups, so it must not turn off the controller that fails them over. Call it before [NewRestore]: the effect of a
// log entry cannot change.
func (s *State) KeepingController(now *State) *State {
	if !now.settings.EnableControllerInNamesrv || now.masterRecords.Len() == 0 {
		return s
	}
	next := *s
	next.settings.EnableControllerInNamesrv = true
	return &next
}

// maxSummary is the length in bytes at which the summary of a restore is cut.
const maxSummary = 1 << 10

// Proposal returns the command with a text for its event, which says what the restore changes. The text is part of the
// command, so that its wording can change without a new feature level.
func (r Restore) Proposal(summary string) Proposal {
	m := &fsmpb.Restore{Snapshot: r.snapshot, KeepKv: r.KVLeftOut, Summary: history.Cut(summary, maxSummary)}
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_Restore{Restore: m}})
}

func newRestore(saved *State, limit int) (r Restore, err error) {
	for {
		r.snapshot, err = compressedSnapshot(saved)
		switch {
		case err != nil || len(r.snapshot) <= limit:
			return r, err
		case !r.RoutesLeftOut:
			saved, r.RoutesLeftOut = saved.withoutRoutes(), true
		case !r.KVLeftOut:
			saved, r.KVLeftOut = saved.withKV(emptyState()), true
		default:
			return Restore{}, ErrRestoreTooLarge
		}
	}
}

func compressedSnapshot(s *State) ([]byte, error) {
	var plain bytes.Buffer
	if err := s.withoutLost().withPolicy("").WithoutHistory().WriteSnapshot(&plain, SnapshotOrigin{}); err != nil {
		return nil, err
	}
	return deflate(plain.Bytes()), nil
}

// KVCommands returns the commands that make the KV table of s equal to that of a backup. There is one command for each
// key that differs. Therefore an interrupted restore can be repeated, and continues where it stopped. Namespaces that
// exist only in s are emptied, but not deleted.
func (s *State) KVCommands(saved *State) iter.Seq[Proposal] {
	return func(yield func(Proposal) bool) {
		for ns := range s.Namespaces() {
			for key := range ns.All() {
				if _, kept := saved.KV(ns.Name, key); !kept && !yield(DeleteKV(ns.Name, key)) {
					return
				}
			}
		}
		for ns := range saved.Namespaces() {
			if s.Namespace(ns.Name) == nil && ns.Len() == 0 && !yield(createNamespace(ns.Name)) {
				return
			}
			for key, value := range ns.All() {
				if now, found := s.KV(ns.Name, key); (!found || now != value) && !yield(PutKV(ns.Name, key, value)) {
					return
				}
			}
		}
	}
}

// createNamespace returns the command that creates an empty namespace.
func createNamespace(name string) Proposal {
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_PutKv{PutKv: &fsmpb.PutKV{Namespace: name}}})
}

// restoreCommand replaces the tables by those of a backup. It holds the decoded tables, so
// that applying the command is cheap.
type restoreCommand struct {
	saved   *State
	keepKV  bool
	summary string
}

// maxDeflateRatio is the highest compression ratio that DEFLATE can reach.
const maxDeflateRatio = 1032

// loadRestore decodes a Restore command. It accepts tables of any size: every peer must decode a command in the same
// way, so the result must not depend on the present settings. [FSM.Apply] later refuses tables that are too large.
func loadRestore(m *fsmpb.Restore) (command, error) {
	plain := flate.NewReader(bytes.NewReader(m.Snapshot))
	limits := snapshotLimits{record: min(math.MaxInt32, maxDeflateRatio*int64(len(m.Snapshot))), tables: math.MaxInt64}
	saved, _, err := readSnapshot(plain, limits)
	switch {
	case errors.Is(err, ErrSnapshotVersion):
		return nil, fmt.Errorf("%w: restore: %w", ErrUnknownCommand, err)
	case err != nil:
		return nil, fmt.Errorf("%w: restore: %w", ErrBadCommand, err)
	}
	return restoreCommand{saved: saved, keepKV: m.KeepKv, summary: m.Summary}, nil
}

func (c restoreCommand) apply(s *State, index uint64) (*State, Result) {
	next := c.saved.registeredAt(index)
	if c.keepKV {
		next = next.withKV(s)
	}
	next = next.withMasterRecords(s).withPolicy(s.policy) // an old policy could open the port, or lock out brokers
	d := next.edit()
	d.next.initialized = s.initialized
	d.next.outages = s.outages
	d.next.views = cmp.Or(c.saved.views, s.views) // a backup without views keeps them, as a policy file does
	d.next.restored = table.NewRevision()
	return d.commit(), Result{Code: protocol.Success, Count: c.saved.registered.Len(), Changed: true}
}

// registeredAt returns the state with a new log index in all registrations. A removal that was decided before a restore
// names an older log index, and therefore does not remove a restored registration.
func (s *State) registeredAt(index uint64) *State {
	d := s.edit()
	for key, l := range s.registered.Pairs() {
		next := *l
		next.LogIndex = index
		d.registered.Put(key, &next)
	}
	for broker, of := range s.index.Pairs() {
		of.undeclared, of.requests = nil, nil // forget the hashes of requests, because the peers that computed them may no longer exist
		of.changed = index
		d.index.Put(broker, of)
	}
	return d.commit()
}

// withoutLost returns the state without the lost topics, the deletions and the elected masters. A restore uses none of them.
func (s *State) withoutLost() *State {
	next := *s.withMasterRecords(emptyState())
	next.droppedLists = nil
	next.lost, next.deletions = emptyState().lost, deletionLog{}
	return &next
}

// withMasterRecords returns the state with the elected masters of another state. Restoring a backup must not change the
// elected masters. The epochs in the backup can be lower than those that the brokers know, and the brokers would then
// ignore every later election.
func (s *State) withMasterRecords(other *State) *State {
	next := *s
	next.masterRecords, next.firstEpoch = other.masterRecords, other.firstEpoch
	return &next
}

// withKV returns the state with the KV table of another state.
func (s *State) withKV(other *State) *State {
	next := *s
	next.kv = other.kv
	return &next
}

// withoutRoutes returns the state without the queue entries of the brokers. Every broker registers its topics again
// within 30 seconds.
//
// All queue entries of a broker stay if an administrator has changed any of them, for example the write permission.
// The broker does not know the change, so its next registration would not bring it back.
func (s *State) withoutRoutes() *State {
	changed := make(map[string]bool) // names of the brokers with queue settings that an administrator has changed
	for t := range s.topics.All() {
		for _, e := range t.Queues {
			if e.Settings != e.Declared {
				changed[e.Broker] = true
			}
		}
	}
	d, lists := s.edit(), make(queueLists)
	for t := range s.topics.All() {
		d.replaceTopic(t, t.without(func(broker string) bool { return !changed[broker] }, lists))
	}
	for key, l := range s.registered.Pairs() {
		if !changed[l.Broker] {
			// Remove the DataVersion from the registration, so that the broker sends its topics again. Some brokers
			// first ask for this version, and send their topics only if it differs from their own.
			next := *l
			next.DataVersion = protocol.DataVersion{StateVersion: l.DataVersion.StateVersion}
			d.registered.Put(key, &next)
		}
	}
	return d.commit()
}
