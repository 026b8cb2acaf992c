package applier

import (
	"io"
	"time"
)

// StateMachine holds the replicated data. The data changes only through the commands in the Raft log, or when a
// snapshot is restored.
type StateMachine interface {
	// Knows returns the feature level of this binary: the highest version of commands that Apply supports. It is at
	// least 1.
	Knows() uint32
	// MinLevel returns the lowest feature level that the binary of another member must support. It is at least 1, and
	// at most Knows.
	MinLevel() uint32
	// Needs returns the feature level that the binaries of all members must have before the command may be logged. It is
	// at least 1. Needs is called for each command, so it must be fast.
	Needs(command []byte) uint32
	// Decode returns the command in the form that Apply takes, or an error if this binary cannot apply the command. The
	// result must depend only on the command. Decode is called from many goroutines. The leader refuses commands that
	// it cannot decode. Any other member stops if it finds such a command in its log, because its state would differ
	// from that of its peers.
	Decode(command []byte) (decoded any, err error)
	// Apply changes the state and cannot fail. The new state must depend only on the commands so far, with their
	// indexes and times. The given time is when the leader wrote the command to the log. It can be earlier than the
	// time of the previous command.
	Apply(index uint64, logged time.Time, decoded any) (result []byte)
	// Snapshot returns immediately. The function that it returns writes the state as it was when Snapshot was called.
	// Apply can be called in the meantime.
	Snapshot() func(w io.Writer) error
	// Checksum returns immediately. The function that it returns computes a checksum of the state as it was when Checksum
	// was called. Apply can be called in the meantime. Members that have applied the same commands must get the same
	// checksum if their versions are equal. A newer binary never has a lower version.
	Checksum() (version uint32, compute func() ([]byte, error))
	// Restore replaces the state with the one in a snapshot. If it returns an error, the state has not changed.
	Restore(r io.Reader) error
}

// levelDependent is a decoded command whose effect also depends on the feature level of the cluster at its place in the log.
type levelDependent interface {
	// LoggedAt returns the command to pass to [StateMachine.Apply].
	LoggedAt(level uint32) (decoded any)
}
