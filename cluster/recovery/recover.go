package recovery

import (
	"errors"
	"fmt"
	"slices"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/disk"
	"namesrv/internal/util/hostport"
)

// ErrNoAddress is returned by [Recover] if neither the log nor Config.Advertise has an address that other peers can use.
var ErrNoAddress = errors.New("the log does not contain the address of this peer")

// Config describes how [Recover] makes a new cluster from the data of one member. All fields except
// Advertise and Skip are required.
type Config struct {
	DataDir   string
	Advertise string // HOST:PORT of this peer from now on; "" = the address in the log
	Applier   applier.StateMachine
	Describe  func(command []byte) string // returns a text for an [Inspection] that describes a command of Applier
	Skip      []uint64                    // indexes of log entries that the recovery does not apply
	Logger    hclog.Logger
}

// Recover forms a new cluster from the data directory of a stopped member, which becomes the only member. It returns a
// description of the old data. Members of the old cluster cannot connect to the new one. If Recover is interrupted, it
// can be repeated.
func Recover(cfg Config) (found Inspection, err error) {
	dir, store, err := disk.OpenExisting(cfg.DataDir, cfg.Logger)
	if err != nil {
		return Inspection{}, err
	}
	defer func() { err = errors.Join(err, dir.Close()) }()
	if found, err = survey(&cfg, dir, store); err != nil {
		return found, err
	}
	for _, e := range found.Entries {
		if e.IsDamaged() && !e.Skip {
			return found, fmt.Errorf("log entry %d does not match its checksum: "+
				"recover from another peer's data directory, or skip the entry with --skip %[1]d", e.Index)
		}
	}
	if err := store.CheckNoSnapshotAfter(disk.Position{Index: found.LastIndex, Term: found.LastTerm}); err != nil {
		return found, err
	}
	if cfg.Advertise == "" {
		cfg.Advertise = found.Advertise
	}
	address, err := hostport.Parse(cfg.Advertise)
	if err == nil {
		err = address.CheckReachable()
	}
	if err != nil {
		return found, fmt.Errorf("%w: peer address: %v", ErrNoAddress, err)
	}
	found.NewCluster = uuid.NewV4().String()
	if err := rewrite(cfg, store, found); err != nil {
		return found, err
	}
	// Write the identity file after the snapshot. If the process ends before that, the identity file and the log name
	// different clusters, and the peer refuses to start.
	if err := dir.ChangeIdentity(func(id *disk.Identity) { *id = recoveredIdentity(*id, found) }); err != nil {
		return found, err
	}
	// The log is empty now, so nothing else would show that the snapshot has been deleted.
	return found, dir.SaveApplied(disk.Position{Index: found.LastIndex, Term: found.LastTerm})
}

// recoveredIdentity returns the identity of a member after its recovery.
func recoveredIdentity(old disk.Identity, found Inspection) disk.Identity {
	former := old.UUID
	if old.Removed { // a cluster that continued without this peer must not stop, even if --join still lists it
		former += disk.AfterRemoval
	}
	id := disk.Identity{
		Format: disk.Format, NodeID: old.NodeID, MemberID: old.MemberID, HasRemotePeers: old.HasRemotePeers,
		UUID: found.NewCluster, Former: append(old.Former, former), Lost: found.Others, FormerAddresses: found.Addresses,
	}
	if isRepeated := old.IsRecovering() && len(found.Members) == 1; isRepeated {
		id.Lost, id.FormerAddresses = old.Lost, old.FormerAddresses
	}
	return id
}

// rewrite replaces the log and the snapshots with a single snapshot. Its Raft configuration contains only this peer.
func rewrite(cfg Config, store *disk.Store, found Inspection) error {
	conf := raft.Configuration{Servers: []raft.Server{{ID: raft.ServerID(found.MemberID), Address: raft.ServerAddress(cfg.Advertise)}}}
	m := applier.New(cfg.Applier, found.MemberID, 0, func(error) {})
	r := &recoveryFSM{Applier: m, conf: conf, uuid: found.NewCluster, index: found.LastIndex, skip: cfg.Skip}
	_, trans := raft.NewInmemTransport(raft.ServerAddress(cfg.Advertise))
	defer trans.Close()
	rc := raft.DefaultConfig()
	rc.LocalID, rc.Logger = raft.ServerID(found.MemberID), hclog.NewNullLogger()
	if cfg.Logger.IsDebug() {
		rc.Logger = cfg.Logger.Named("raft")
	}
	if err := raft.RecoverCluster(rc, r, store, raft.NewInmemStore(), store.Snapshots, trans, conf); err != nil {
		if broken := m.Broken(); broken != nil {
			err = broken // the error of Raft only says that no snapshot can be used, but not why
		}
		return fmt.Errorf("recover: %w", err)
	}
	return store.RepairTerms(found.LastTerm)
}

// recoveryFSM is the raft.FSM to which Raft applies the old log during [Recover].
type recoveryFSM struct {
	*applier.Applier
	conf  raft.Configuration
	uuid  string
	index uint64 // index of the last entry in the old log
	skip  []uint64
}

// Apply implements raft.FSM. It does not apply the entries that the operator wants to skip.
func (r *recoveryFSM) Apply(l *raft.Log) any {
	if slices.Contains(r.skip, l.Index) {
		r.Skip(l.Index)
		return applier.Result{}
	}
	return r.Applier.Apply(l)
}

// Snapshot implements raft.FSM. During a recovery, Raft calls it once, after the last log entry.
func (r *recoveryFSM) Snapshot() (raft.FSMSnapshot, error) {
	if err := r.Broken(); err != nil {
		return nil, err
	}
	if r.Now().Cluster == "" {
		return nil, errors.New("nothing to recover: the log does not contain the cluster's bootstrap entry")
	}
	r.Refound(r.uuid, r.conf, r.index)
	return r.Applier.Snapshot()
}
