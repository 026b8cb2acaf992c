package cluster

import (
	"context"
	"crypto/sha256"
	"errors"
	"time"

	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/peer"
)

// Checksums can only be compared at the same log index. The leader cannot name this index: a member may be past it when
// the request arrives, and an idle cluster never reaches a later one. Instead, the leader names a time in the near
// future. Each log entry contains the time at which the leader logged it, so all members stop at the same entry, whatever
// their own clocks say. A member that gets the request too late answers with another index, and is not compared.

// checksumVersion is the version of this package's part of the checksum. Raise it whenever the same log can give another
// result of storedState than before.
const checksumVersion = 1

var errChecksumRunning = errors.New("another checksum is in progress")

// checkpoint is the whole replicated state at one log index. It keeps this state in memory.
type checkpoint struct {
	own        *clusterpb.State
	appVersion uint32
	app        func() ([]byte, error)
}

// wantedCheckpoint asks for the state before the first log entry that was logged at or after a time.
type wantedCheckpoint struct {
	before time.Time
	taken  chan checkpoint // has room for the result, so that applying never waits
}

// wantCheckpoint makes the machine take a checkpoint when it gets an entry that was logged at or after the given time. The
// caller must call takeNow, which takes the checkpoint from the newest state if no such entry has arrived.
func (m *machine) wantCheckpoint(before time.Time) (taken <-chan checkpoint, takeNow func(), err error) {
	m.applying.Lock()
	defer m.applying.Unlock()
	if m.wanted != nil {
		return nil, nil, errChecksumRunning
	}
	w := &wantedCheckpoint{before: before, taken: make(chan checkpoint, 1)}
	m.wanted = w
	return w.taken, func() {
		m.applying.Lock()
		defer m.applying.Unlock()
		if m.wanted == w {
			m.takeCheckpoint()
		}
	}, nil
}

// takeCheckpoint hands the present state to the caller of wantCheckpoint. It only copies pointers and the list of members.
// The caller must hold m.applying.
func (m *machine) takeCheckpoint() {
	c := checkpoint{own: storedState(m.now(), m.applied.get())}
	c.appVersion, c.app = m.app.Checksum()
	m.wanted.taken <- c
	m.wanted = nil
}

// checksum computes the checksum of a checkpoint, which takes long if the state is large.
func (c checkpoint) checksum() (*clusterpb.ChecksumReply, error) {
	app, err := c.app()
	if err != nil {
		return nil, err
	}
	sum := sha256.New()
	if _, err := (protodelim.MarshalOptions{MarshalOptions: proto.MarshalOptions{Deterministic: true}}).MarshalTo(sum, c.own); err != nil {
		return nil, err
	}
	sum.Write(app)
	// Both versions only grow, so their sum changes whenever one of them does.
	return &clusterpb.ChecksumReply{Version: checksumVersion + c.appVersion, Index: c.own.Applied, Sum: sum.Sum(nil)}, nil
}

// ownChecksum returns the checksum of this member that the leader has requested.
func (n *Node) ownChecksum(ctx context.Context, req *clusterpb.ChecksumRequest) (*clusterpb.ChecksumReply, error) {
	taken, takeNow, err := n.machine.wantCheckpoint(time.UnixMilli(req.BeforeMillis))
	if err != nil {
		return nil, err
	}
	defer takeNow()
	var c checkpoint
	select {
	case c = <-taken:
	case <-time.After(time.Duration(req.WaitMillis) * time.Millisecond):
		// Either the cluster is idle, or this member is behind. In the second case, it catches up here.
		if _, err := n.ReadIndex(ctx); err != nil {
			return nil, err
		}
		takeNow()
		c = <-taken
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	reply, err := c.checksum()
	if err != nil {
		return nil, err
	}
	reply.Last, _ = n.machine.comparison.get()
	return reply, nil
}

// serveChecksum answers the leader's request for a checksum.
func (n *Node) serveChecksum(ctx context.Context, req peer.Request) peer.Response {
	in := new(clusterpb.ChecksumRequest)
	if err := proto.Unmarshal(req.Payload, in); err != nil {
		return errorResponse(err, peer.StatusError)
	}
	reply, err := n.ownChecksum(ctx, in)
	if err != nil {
		return errorResponse(err, peer.StatusError)
	}
	return responseOf(reply)
}
