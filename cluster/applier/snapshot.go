package applier

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/encoding/protodelim"

	"namesrv/cluster/clusterpb"
)

// maxStateSize limits the state of this package in a snapshot, in bytes.
const maxStateSize = 16 << 20

// fsmSnapshot implements raft.FSMSnapshot. A snapshot contains the state of this package, with a length prefix, and
// then the data of the state machine. Raft adds a checksum and compares it when it opens the snapshot.
type fsmSnapshot struct {
	own *clusterpb.State
	app func(io.Writer) error
	log hclog.Logger
}

// storedState returns the state of this package as it is stored in snapshots.
func storedState(s State, applied uint64) *clusterpb.State {
	st := &clusterpb.State{Cluster: s.Cluster, Applied: applied, Level: s.Level, Replicas: s.replicas}
	for _, id := range slices.Sorted(maps.Keys(s.Peers)) {
		st.Peers = append(st.Peers, s.Peers[id])
	}
	s.Conf.writeTo(st)
	return st
}

// Persist implements raft.FSMSnapshot.
func (s *fsmSnapshot) Persist(sink raft.SnapshotSink) error {
	_, err := protodelim.MarshalTo(sink, s.own)
	if err == nil {
		err = s.app(sink)
	}
	if err != nil {
		err = errors.Join(err, sink.Cancel())
	} else {
		err = sink.Close()
	}
	if err != nil {
		err = fmt.Errorf("write snapshot: %w", err)
		s.log.Error("the log cannot be shortened", "error", err)
	}
	return err
}

// Release implements raft.FSMSnapshot.
func (s *fsmSnapshot) Release() {}
