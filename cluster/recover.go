package cluster

import (
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/disk"
)

// RecoverConfig describes how [Recover] makes a new cluster from the data of one member. All fields except
// Advertise and Skip are required.
type RecoverConfig struct {
	DataDir   string
	Advertise string // HOST:PORT of this peer from now on; "" = the address in the log
	Machine   StateMachine
	Describe  func(command []byte) string // returns a text for a [Survey] that describes a command of Machine
	Skip      []uint64                    // indexes of log entries that the recovery does not apply
	Logger    hclog.Logger
}

// Recover forms a new cluster from the data directory of a stopped member, which becomes the only member. It returns a
// description of the old data. Members of the old cluster cannot connect to the new one. If Recover is interrupted, it
// can be repeated.
func Recover(cfg RecoverConfig) (found Survey, err error) {
	dir, store, err := disk.OpenExisting(cfg.DataDir, cfg.Logger)
	if err != nil {
		return Survey{}, err
	}
	defer func() { err = errors.Join(err, dir.Close()) }()
	if found, err = survey(&cfg, dir.Identity(), store); err != nil {
		return found, err
	}
	if cfg.Advertise == "" {
		cfg.Advertise = found.Advertise
	}
	if err := checkAddress(cfg.Advertise); err != nil {
		return found, fmt.Errorf("the log does not contain the address of this peer: %w", err)
	}
	found.NewCluster = newUUID()
	if err := rewrite(cfg, store, found); err != nil {
		return found, err
	}
	// Write the identity file last. If the process ends before that, the identity file and the log name
	// different clusters, and the peer refuses to start.
	return found, dir.ChangeIdentity(func(id *disk.Identity) {
		*id = disk.Identity{Format: disk.Format, NodeID: id.NodeID, MemberID: id.MemberID, UUID: found.NewCluster, Former: append(id.Former, id.UUID)}
	})
}

// rewrite replaces the log and the snapshots with a single snapshot. Its Raft configuration contains only this peer.
func rewrite(cfg RecoverConfig, store *disk.Store, found Survey) error {
	conf := raft.Configuration{Servers: []raft.Server{{ID: raft.ServerID(found.MemberID), Address: raft.ServerAddress(cfg.Advertise)}}}
	m := newMachine(cfg.Machine, found.MemberID, 0, func(error) {})
	r := &recovery{machine: m, conf: conf, uuid: found.NewCluster, index: found.LastIndex, skip: cfg.Skip}
	_, trans := raft.NewInmemTransport(raft.ServerAddress(cfg.Advertise))
	defer trans.Close()
	if err := raft.RecoverCluster(raftConfig(LAN, found.MemberID, cfg.Logger), r, store, store, store.Snapshots, trans, conf); err != nil {
		if broken := m.isBroken(); broken != nil {
			err = broken // the error of Raft only says that no snapshot can be used, but not why
		}
		return fmt.Errorf("recover: %w", err)
	}
	return nil
}

// recovery is the raft.FSM to which Raft applies the old log during [Recover].
type recovery struct {
	*machine
	conf  raft.Configuration
	uuid  string
	index uint64 // index of the last entry in the old log
	skip  []uint64
}

// Apply implements raft.FSM. It does not apply the entries that the operator wants to skip.
func (r *recovery) Apply(l *raft.Log) any {
	if slices.Contains(r.skip, l.Index) {
		r.applied.setApplied(l.Index)
		return applyResult{}
	}
	return r.machine.Apply(l)
}

// Snapshot implements raft.FSM. During a recovery, Raft calls it once, after the last log entry.
func (r *recovery) Snapshot() (raft.FSMSnapshot, error) {
	if err := r.isBroken(); err != nil {
		return nil, err
	}
	if r.now().cluster == "" {
		return nil, errors.New("nothing to recover: the log does not even contain the first command of a cluster")
	}
	const index = 1 // log index at which Raft stores the configuration with this peer as the only member
	r.changeState(func(s *state) {
		s.cluster = r.uuid
		peers := make(map[string]*clusterpb.Peer)
		if self := s.peers[r.member]; self != nil {
			peers[r.member] = self
		}
		s.peers = peers
		s.conf = configuration{}.next(index, membersOf(r.conf), r.member)
	})
	r.applied.setApplied(r.index)
	return r.machine.Snapshot()
}
