package format1

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/encoding/protodelim"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/disk"
	"namesrv/cluster/recovery"
	"namesrv/fsm"
)

// ErrNeedsRecover is returned by [Prepare] for a directory of format 1 whose cluster has other members.
var ErrNeedsRecover = errors.New("a multi-node cluster cannot be converted one peer at a time")

// featureLevel is the feature level of a converted cluster. Release 21dde2af does not know [fsm.UnknownHost], so it must
// not become a member.
const featureLevel = 2

// Prepare converts a data directory of format 1 if it belongs to the only member of its cluster. It also finishes an
// interrupted conversion. Other directories stay as they are.
func Prepare(path string, log hclog.Logger) (err error) {
	d, err := open(path, log)
	if d == nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	switch members := d.found.Members.Servers; {
	case d.Identity().Removed:
		return nil // package cluster refuses the directory, and says why
	case len(members) != 1 || string(members[0].ID) != d.Identity().MemberID:
		return fmt.Errorf("%s has format 1, and %w: stop all peers, and compare their directories by running "+
			"namesrv recover --data-dir DIR on each. Then add --yes on the most up-to-date peer to convert it (see "+
			"docs/reference/upgrades.md). Nothing was changed", path, ErrNeedsRecover)
	}
	began := time.Now()
	if err := d.convert(nil, func(string) error { return nil }); err != nil {
		return err
	}
	log.Info("converted the data directory from format 1", "old_files", filepath.Join(path, oldDir), "took", time.Since(began).Round(time.Millisecond))
	return nil
}

// Survey is like [recovery.SurveyDir], for a directory of any format.
func Survey(cfg recovery.Config) (recovery.Inspection, error) {
	d, err := open(cfg.DataDir, cfg.Logger)
	if err != nil {
		return recovery.Inspection{}, err
	}
	if d == nil {
		return recovery.SurveyDir(cfg)
	}
	id := d.Identity()
	s := recovery.Inspection{
		DataDir: cfg.DataDir, Format: 1, NodeID: id.NodeID, MemberID: id.MemberID, Cluster: id.UUID, Removed: id.Removed,
		LastTerm: d.found.LastTerm, LastIndex: d.found.LastIndex, Entries: []recovery.Entry{},
	}
	for _, member := range d.found.Members.Servers {
		s.Members = append(s.Members, string(member.ID))
	}
	slices.Sort(s.Members)
	for _, index := range cfg.Skip {
		s.Entries = append(s.Entries, recovery.Entry{Index: index, What: "entry of format 1", Skip: true})
	}
	return s, d.Close()
}

// Recover is like [recovery.Recover], for a directory of any format.
func Recover(cfg recovery.Config) (found recovery.Inspection, err error) {
	d, err := open(cfg.DataDir, cfg.Logger)
	if err != nil {
		return found, err
	}
	if d == nil {
		return recovery.Recover(cfg)
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	err = d.convert(cfg.Skip, func(converted string) (err error) {
		cfg.DataDir = converted
		found, err = recovery.Recover(cfg)
		return err
	})
	found.DataDir, found.Format = d.path, 1
	return found, err
}

// directory is a locked data directory of format 1.
type directory struct {
	*disk.Dir
	path  string
	store *disk.Store
	found disk.Contents
	log   hclog.Logger
}

// open locks a data directory if it has format 1, and otherwise returns nil.
func open(path string, log hclog.Logger) (*directory, error) {
	if err := finishInterrupted(path); err != nil {
		return nil, err
	}
	if disk.ReadIdentity(path).Format != 0 {
		return nil, nil
	}
	dir, store, err := disk.OpenExisting(path, log)
	if errors.Is(err, disk.ErrNoMember) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	d := &directory{Dir: dir, path: path, store: store, log: log}
	isOld, err := isFormat1(store)
	if err == nil && isOld {
		if d.found, err = store.Read(func(*raft.Log) {}); err == nil {
			return d, nil
		}
	}
	return nil, errors.Join(err, dir.Close())
}

// convert writes a complete directory of format 2 inside the old one, calls adjust with its path, and then puts its files
// in the place of the old ones.
func (d *directory) convert(skip []uint64, adjust func(path string) error) error {
	t, err := replay(d.store, d.found.LastIndex, skip)
	if err == nil && !t.initialized {
		err = errors.New("the log does not contain the cluster's bootstrap entry")
	}
	staging := filepath.Join(d.path, stagingDir)
	if err == nil {
		err = os.RemoveAll(staging)
	}
	if err == nil {
		err = disk.Owner(d.path).MkdirAll(staging, 0o700) // the new files get the owner of this directory
	}
	if err == nil {
		err = d.write(staging, t)
	}
	if err == nil {
		err = adjust(staging)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("convert %s from format 1 (the original files are unchanged): %w", d.path, err),
			os.RemoveAll(staging))
	}
	return commit(d.path)
}

// write creates a directory of format 2 with the same identity and members. It has one snapshot and an empty log.
func (d *directory) write(path string, t *tables) error {
	id, end := d.Identity(), d.found
	data, err := t.asFormat2(fsm.SnapshotOrigin{Index: end.LastIndex}, fsm.DefaultSettings())
	if err != nil {
		return err
	}
	term, err := d.store.Term()
	if err != nil {
		return err
	}
	state := &clusterpb.State{Cluster: id.UUID, Applied: end.LastIndex, Level: featureLevel, ConfigurationIndex: end.LastIndex}
	for _, s := range end.Members.Servers {
		state.Servers = append(state.Servers, &clusterpb.Server{Member: string(s.ID), Address: string(s.Address), Voter: s.Suffrage == raft.Voter})
	}
	return disk.Create(path, disk.InitialData{Identity: id, Term: max(term, end.LastTerm), Contents: end, Snapshot: func(sink raft.SnapshotSink) error {
		if _, err := protodelim.MarshalTo(sink, state); err != nil {
			return err
		}
		_, err := sink.Write(data)
		return err
	}}, d.log)
}
