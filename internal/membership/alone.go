package membership

import (
	"strings"
	"time"
)

// Alone describes a peer that cannot get current tables in time. Such a peer answers from its last known tables.
type Alone struct {
	Since  time.Time `json:"since"` // when the peer began to fail, by its own clock
	Cause  Cause     `json:"cause"`
	Detail string    `json:"detail"` // the error behind the cause; for a disk, it names the data directory
}

// Cause says why a peer is alone. Peers send it to each other, and scripts read it, so the values must not change.
type Cause string

// Causes for which a peer is alone.
const (
	CauseNoLeader Cause = "no-leader" // no leader answers: there is no majority, or no link to it
	CauseBehind   Cause = "behind"    // a leader answers, but the peer does not apply the log in time

	CauseDiskFull     Cause = "disk-full"
	CauseDiskReadOnly Cause = "disk-read-only"
	CauseDiskHangs    Cause = "disk-hangs"
	CauseDiskFails    Cause = "disk-fails" // any other error of a write
)

// IsDisk reports whether the peer has left Raft, because it cannot write to its disk.
func (c Cause) IsDisk() bool { return strings.HasPrefix(string(c), "disk-") }

// Clause describes the cause in words that can follow "because", in a sentence about the peer.
func (c Cause) Clause() string {
	switch c {
	case CauseNoLeader:
		return "it reaches no leader"
	case CauseBehind:
		return "it cannot keep up with the leader"
	case CauseDiskFull:
		return "its disk is full"
	case CauseDiskReadOnly:
		return "its disk is read-only"
	case CauseDiskHangs:
		return "its disk hangs"
	case CauseDiskFails:
		return "its disk fails"
	}
	return "of " + string(c) // a cause that a later release has added
}
