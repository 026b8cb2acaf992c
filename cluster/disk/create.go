package disk

import (
	"errors"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// InitialData is the content of a data directory that [Create] writes.
type InitialData struct {
	Identity Identity
	Term     uint64
	Contents Contents                      // last log entry and members of the snapshot
	Snapshot func(raft.SnapshotSink) error // writes the content of the snapshot
}

// Create writes a new data directory with one snapshot and an empty log. After an error, the directory is incomplete.
func Create(path string, seed InitialData, log hclog.Logger) (err error) {
	d, err := lockDir(path, log)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	if d.store, err = openStore(path, log); err != nil {
		return err
	}
	_, trans := raft.NewInmemTransport("") // only encodes the members
	defer trans.Close()
	c := seed.Contents
	sink, err := d.store.Snapshots.Create(raft.SnapshotVersionMax, c.LastIndex, c.LastTerm, c.Members, c.LastIndex, trans)
	if err != nil {
		return err
	}
	if err := seed.Snapshot(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	seed.Identity.Format = Format
	return errors.Join(sink.Close(), d.store.SetUint64(currentTerm, seed.Term), seed.Identity.save(path))
}
