package cluster

import (
	"bytes"
	"fmt"
	"maps"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
)

// change is a function that applies a decoded log entry to the replicated state. It cannot fail.
type change func(l *raft.Log) applyResult

// decodedEntry is an encoded log entry together with the function that applies it.
type decodedEntry struct {
	raw   []byte
	apply change
}

// check returns an error if this binary could not apply a log entry. The leader calls it before it logs the entry.
func (m *machine) check(e entry) error {
	apply, err := m.decode(e.envelope)
	if err == nil {
		m.checked.Store(&decodedEntry{raw: e.raw, apply: apply})
	}
	return err
}

// forgetChecked frees the decoded form of a log entry that the leader has checked, but not applied.
func (m *machine) forgetChecked(e entry) {
	if c := m.checked.Load(); c != nil && bytes.Equal(c.raw, e.raw) {
		m.checked.CompareAndSwap(c, nil)
	}
}

// decode returns the function that applies a log entry, or an error if this binary cannot apply it. The result depends
// only on the entry, and not on the state. If the leader can decode an entry, every peer with the same binary can
// therefore apply it, also after a restart.
func (m *machine) decode(e *clusterpb.Envelope) (change, error) {
	switch e.Kind {
	case clusterpb.Envelope_KIND_APP:
		return m.decodeCommand(e.Payload)
	case clusterpb.Envelope_KIND_NOOP:
		return func(l *raft.Log) applyResult {
			if e.Member == m.member {
				m.noopTerm.Store(l.Term)
			}
			return applyResult{}
		}, nil
	case clusterpb.Envelope_KIND_INIT:
		return m.decodeInit(e.Payload)
	case clusterpb.Envelope_KIND_PEER:
		p := new(clusterpb.Peer)
		err := unmarshal(e, p)
		return stateChange(m, func(s *state) {
			peers := map[string]*clusterpb.Peer{}
			maps.Copy(peers, s.peers)
			peers[p.Member] = p
			s.peers = peers
		}), err
	case clusterpb.Envelope_KIND_LEVEL:
		return m.decodeLevel(e)
	}
	return nil, fmt.Errorf("%w (kind %d)", errUnknownEntry, e.Kind)
}

// stateChange returns the change for a log entry that affects only the data of package cluster, for example the cluster
// UUID. The given function makes this change.
func stateChange(m *machine, do func(*state)) change {
	return func(*raft.Log) applyResult { m.changeState(do); return applyResult{} }
}

func unmarshal(e *clusterpb.Envelope, payload proto.Message) error {
	if err := proto.Unmarshal(e.Payload, payload); err != nil {
		return fmt.Errorf("decode entry of kind %v: %w", e.Kind, err)
	}
	return nil
}

func (m *machine) decodeCommand(command []byte) (change, error) {
	c, err := m.app.Decode(command)
	if err != nil {
		return nil, err
	}
	return func(l *raft.Log) applyResult { return applyResult{result: m.app.Apply(l.Index, l.AppendedAt, c)} }, nil
}

// decodeInit decodes the log entry with which a new cluster begins. The entry contains the UUID of the cluster and the
// first command for the state machine.
func (m *machine) decodeInit(payload []byte) (change, error) {
	var in clusterpb.Init
	if err := proto.Unmarshal(payload, &in); err != nil {
		return nil, fmt.Errorf("decode init: %w", err)
	}
	first, err := m.decodeCommand(in.Payload)
	return func(l *raft.Log) applyResult {
		res := first(l)
		m.changeState(func(s *state) { s.cluster = in.Cluster })
		return res
	}, err
}

func (m *machine) decodeLevel(e *clusterpb.Envelope) (change, error) {
	var in clusterpb.Level
	err := unmarshal(e, &in)
	if err == nil {
		err = checkLevel(in.Level, m.app.Knows())
	}
	return stateChange(m, func(s *state) { s.level = max(s.level, in.Level) }), err
}
