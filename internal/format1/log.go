package format1

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/disk"
	"namesrv/internal/format1/format1pb"
)

// isFormat1 reports whether a log and its snapshots have format 1. The first two releases stored no number for it.
//
// Snapshots begin with different bytes. Without one, the log is complete: format 2 has the first command of the cluster
// in its second entry, where format 1 has an empty entry of Raft. Release 21dde2af could continue a log of format 1 that
// contained only KV entries. Such a log counts as format 2, and is recognised by a command with a cause or of a new kind.
func isFormat1(store *disk.Store) (bool, error) {
	snapshots, err := store.Snapshots.List()
	if err != nil {
		return false, err
	}
	var damaged error
	for _, meta := range snapshots {
		_, content, err := store.Snapshots.Open(meta.ID)
		if err == nil {
			begin, err := io.ReadAll(io.LimitReader(content, int64(len(raftMagic))))
			return string(begin) == raftMagic, errors.Join(err, content.Close())
		}
		damaged = fmt.Errorf("%w: snapshot %s: %w", disk.ErrDamaged, meta.ID, err)
	}
	if damaged != nil {
		return false, damaged
	}
	var second raft.Log
	if err := store.GetLog(2, &second); errors.Is(err, raft.ErrLogNotFound) || err == nil && second.Type != raft.LogNoop {
		return false, nil
	}
	isContinued := false
	_, err = store.Read(func(l *raft.Log) {
		var m format1pb.Command
		if command, _ := commandOf(l); command != nil && proto.Unmarshal(command, &m) == nil && (m.Cause != nil || m.Kind == nil) {
			isContinued = true
		}
	})
	return !isContinued, err
}

// commandOf returns the command for the tables in a log entry, or nil if the entry does not change the tables. The
// envelopes of both formats agree in the fields and kinds that are read here.
func commandOf(l *raft.Log) ([]byte, error) {
	if l.Type != raft.LogCommand {
		return nil, nil
	}
	var e clusterpb.Envelope
	var first clusterpb.Init
	switch {
	case proto.Unmarshal(l.Data, &e) != nil:
		return nil, errDamaged
	case e.Term != 0 && e.Term != l.Term: // the entry was only valid in another term
	case e.Kind == clusterpb.Envelope_KIND_APP:
		return e.Payload, nil
	case e.Kind == clusterpb.Envelope_KIND_INIT:
		err := proto.Unmarshal(e.Payload, &first)
		return first.Payload, err
	}
	return nil, nil
}

// replay returns the tables after the last log entry, without the entries in skip.
func replay(store *disk.Store, last uint64, skip []uint64) (*tables, error) {
	t, index, err := loadSnapshot(store)
	if err != nil {
		return nil, err
	}
	for index++; index <= last; index++ {
		var l raft.Log
		if err := store.GetLog(index, &l); err != nil {
			return nil, fmt.Errorf("%w: log entry %d: %w", disk.ErrDamaged, index, err)
		}
		if slices.Contains(skip, index) {
			continue
		}
		command, err := commandOf(&l)
		if err == nil && command != nil {
			err = t.apply(command, index)
		}
		if err != nil {
			return nil, &cluster.BadEntryError{Index: index, Err: err}
		}
	}
	return t, nil
}

// loadSnapshot returns the tables of the newest snapshot that can be read, and the index of its last log entry.
func loadSnapshot(store *disk.Store) (*tables, uint64, error) {
	snapshots, err := store.Snapshots.List()
	if err != nil || len(snapshots) == 0 {
		return newTables(), 0, err
	}
	for _, meta := range snapshots {
		var t *tables
		if t, err = openSnapshot(store, meta.ID); err == nil {
			return t, meta.Index, nil
		}
	}
	return nil, 0, fmt.Errorf("%w: no snapshot can be read: %w", disk.ErrDamaged, err)
}

func openSnapshot(store *disk.Store, id string) (*tables, error) {
	_, content, err := store.Snapshots.Open(id)
	if err != nil {
		return nil, err
	}
	defer content.Close()
	data, err := io.ReadAll(content)
	if err != nil {
		return nil, err
	}
	return readRaftSnapshot(data)
}
