package applier

import (
	"crypto/sha256"
	"errors"
	"time"

	"google.golang.org/protobuf/encoding/protodelim"

	"namesrv/cluster/clusterpb"
)

// Checksums can only be compared at the same log index. The leader cannot name this index: a member may be past it when
// the request arrives, and an idle cluster never reaches a later one. Instead, the leader names a time in the near
// future. Each log entry contains the time at which the leader logged it, so all members stop at the same entry, whatever
// their own clocks say. A member that gets the request too late responds with another index, and is not compared.

// checksumVersion is the version of this package's part of the checksum. Raise it whenever the same log can give another
// result of storedState than before.
const checksumVersion = 1

var errChecksumRunning = errors.New("another checksum is in progress")

// Checkpoint is the whole replicated state at one log index. It keeps this state in memory.
type Checkpoint struct {
	own        *clusterpb.State
	appVersion uint32
	app        func() ([]byte, error)
}

// checkpointRequest asks for the state before the first log entry that was logged at or after a time.
type checkpointRequest struct {
	before time.Time
	taken  chan Checkpoint // has room for the result, so that applying never waits
}

// WantCheckpoint makes the machine take a checkpoint when it gets an entry that was logged at or after the given time. The
// caller must call takeNow, which takes the checkpoint from the newest state if no such entry has arrived.
func (a *Applier) WantCheckpoint(before time.Time) (taken <-chan Checkpoint, takeNow func(), err error) {
	a.applying.Lock()
	defer a.applying.Unlock()
	if a.wanted != nil {
		return nil, nil, errChecksumRunning
	}
	w := &checkpointRequest{before: before, taken: make(chan Checkpoint, 1)}
	a.wanted = w
	return w.taken, func() {
		a.applying.Lock()
		defer a.applying.Unlock()
		if a.wanted == w {
			a.takeCheckpoint()
		}
	}, nil
}

// takeCheckpoint hands the present state to the caller of WantCheckpoint. It only copies pointers and the list of members.
// The caller must hold a.applying.
func (a *Applier) takeCheckpoint() {
	c := Checkpoint{own: storedState(a.Now(), a.Applied.Get())}
	c.appVersion, c.app = a.app.Checksum()
	a.wanted.taken <- c
	a.wanted = nil
}

// Checksum computes the checksum of a checkpoint, which takes long if the state is large.
func (c Checkpoint) Checksum() (*clusterpb.ChecksumReply, error) {
	app, err := c.app()
	if err != nil {
		return nil, err
	}
	sum := sha256.New()
	if _, err := (protodelim.MarshalOptions{Deterministic: true}).MarshalTo(sum, c.own); err != nil {
		return nil, err
	}
	sum.Write(app)
	// Both versions only grow, so their sum changes whenever one of them does.
	return &clusterpb.ChecksumReply{Version: checksumVersion + c.appVersion, Index: c.own.Applied, Sum: sum.Sum(nil)}, nil
}
