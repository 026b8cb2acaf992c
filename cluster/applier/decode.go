package applier

import (
	"bytes"
	"fmt"
	"maps"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
)

// change is a function that applies a decoded log entry to the replicated state. It cannot fail.
type change func(l *raft.Log) Result

// decodedEntry is an encoded log entry together with the function that applies it.
type decodedEntry struct {
	raw   []byte
	apply change
}

// Check returns an error if this binary could not apply a log entry. The leader calls it before it logs the entry.
func (a *Applier) Check(e Entry) error {
	apply, err := a.decode(e.Envelope)
	if err == nil {
		a.checked.Store(&decodedEntry{raw: e.Raw, apply: apply})
	}
	return err
}

// ForgetChecked frees the decoded form of a log entry that the leader has checked, but not applied.
func (a *Applier) ForgetChecked(e Entry) {
	if c := a.checked.Load(); c != nil && bytes.Equal(c.raw, e.Raw) {
		a.checked.CompareAndSwap(c, nil)
	}
}

// Validate returns an error if this binary could not apply a log entry. Unlike [Applier.Check], it keeps nothing.
func (a *Applier) Validate(e *clusterpb.Envelope) error {
	_, err := a.decode(e)
	return err
}

// decode returns the function that applies a log entry, or an error if this binary cannot apply it. The result depends
// only on the entry, and not on the state. If the leader can decode an entry, every peer with the same binary can
// therefore apply it, also after a restart.
func (a *Applier) decode(e *clusterpb.Envelope) (change, error) {
	switch e.Kind {
	case clusterpb.Envelope_KIND_APP:
		return a.decodeCommand(e.Payload)
	case clusterpb.Envelope_KIND_NOOP:
		return func(l *raft.Log) Result {
			if e.Member == a.member {
				a.NoopTerm.Store(l.Term)
			}
			return Result{}
		}, nil
	case clusterpb.Envelope_KIND_INIT:
		return a.decodeInit(e.Payload)
	case clusterpb.Envelope_KIND_PEER:
		p := new(clusterpb.Peer)
		err := UnmarshalPayload(e, p)
		return stateChange(a, func(s *State) {
			peers := map[string]*clusterpb.Peer{}
			maps.Copy(peers, s.Peers)
			peers[p.Member] = p
			s.Peers = peers
		}), err
	case clusterpb.Envelope_KIND_LEVEL:
		return a.decodeLevel(e)
	case clusterpb.Envelope_KIND_ROLE:
		role := new(clusterpb.Role)
		err := UnmarshalPayload(e, role)
		return stateChange(a, func(s *State) { s.setRole(role) }), err
	}
	return nil, fmt.Errorf("%w (kind %d)", errUnknownEntry, e.Kind)
}

// stateChange returns the change for a log entry that affects only the data of this package, for example the cluster
// UUID. The given function makes this change.
func stateChange(m *Applier, do func(*State)) change {
	return func(*raft.Log) Result { m.changeState(do); return Result{} }
}

// UnmarshalPayload decodes the payload of a log entry that belongs to this package.
func UnmarshalPayload(e *clusterpb.Envelope, payload proto.Message) error {
	if err := proto.Unmarshal(e.Payload, payload); err != nil {
		return fmt.Errorf("decode entry of kind %v: %w", e.Kind, err)
	}
	return nil
}

func (a *Applier) decodeCommand(command []byte) (change, error) {
	c, err := a.app.Decode(command)
	if err != nil {
		return nil, err
	}
	return func(l *raft.Log) Result {
		decoded := c
		if c, ok := c.(levelDependent); ok {
			decoded = c.LoggedAt(a.Now().Level)
		}
		return Result{Value: a.app.Apply(l.Index, l.AppendedAt, decoded)}
	}, nil
}

// decodeInit decodes the log entry with which a new cluster begins. The entry contains the UUID of the cluster and the
// first command for the state machine.
func (a *Applier) decodeInit(payload []byte) (change, error) {
	var in clusterpb.Init
	if err := proto.Unmarshal(payload, &in); err != nil {
		return nil, fmt.Errorf("decode init: %w", err)
	}
	first, err := a.decodeCommand(in.Payload)
	return func(l *raft.Log) Result {
		res := first(l)
		a.changeState(func(s *State) { s.Cluster = in.Cluster })
		return res
	}, err
}

func (a *Applier) decodeLevel(e *clusterpb.Envelope) (change, error) {
	var in clusterpb.Level
	err := UnmarshalPayload(e, &in)
	if err == nil {
		err = CheckLevel(in.Level, a.app.Knows())
	}
	return stateChange(a, func(s *State) { s.Level = max(s.Level, in.Level) }), err
}

// FirstLevel is the feature level at the start of every log. It must not follow [StateMachine].MinLevel, because the
// effect of an old entry can depend on the level at its place in the log.
const FirstLevel = 1

// CheckLevel returns an error if a binary is too old for a cluster. The parameters are the feature level of the
// cluster, and the newest level that the binary knows.
func CheckLevel(cluster, known uint32) error {
	if known = max(known, FirstLevel); cluster > known {
		return fmt.Errorf("%w: the cluster's feature level is %d, but this binary supports only up to %d: "+
			"install a newer namesrv", errTooOld, cluster, known)
	}
	return nil
}
