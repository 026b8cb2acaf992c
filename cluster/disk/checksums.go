package disk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	bolterrors "go.etcd.io/bbolt/errors"
)

// Log entries, the term and the term of the last vote are stored with a CRC-32C. It lies where earlier releases ignore it: in
// the field Extensions of an entry, and behind a number. What these releases have written has none, and is believed.

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checksum returns the CRC-32C of some numbers and some data.
func checksum(data []byte, numbers ...uint64) []byte {
	var head []byte
	for _, n := range numbers {
		head = binary.BigEndian.AppendUint64(head, n)
	}
	return binary.BigEndian.AppendUint32(nil, crc32.Update(crc32.Checksum(head, castagnoli), castagnoli, data))
}

func checksumOf(l *raft.Log) []byte {
	return checksum(l.Data, l.Index, l.Term, uint64(l.Type), uint64(l.AppendedAt.Unix()), uint64(l.AppendedAt.Nanosecond()))
}

func (db *database) StoreLogs(logs []*raft.Log) error {
	sealed := make([]*raft.Log, len(logs)) // Raft still reads the originals
	for i, l := range logs {
		sealed[i] = new(*l)
		sealed[i].Extensions = checksumOf(l)
	}
	return db.change(func(b *raftboltdb.BoltStore) error { return b.StoreLogs(sealed) })
}

// GetLog returns [ErrDamaged] instead of an entry that is not the one that was stored.
func (db *database) GetLog(index uint64, l *raft.Log) error {
	var read raft.Log
	_, err := db.access(func(b *raftboltdb.BoltStore) (any, error) { return nil, b.GetLog(index, &read) })
	switch {
	case errors.Is(err, raft.ErrLogNotFound), errors.Is(err, bolterrors.ErrDatabaseNotOpen):
		return err
	case err != nil, read.Index != index, len(read.Extensions) > 0 && !bytes.Equal(read.Extensions, checksumOf(&read)):
		return db.damaged(fmt.Sprintf("log entry %d does not match its checksum", index))
	}
	read.Extensions = nil
	*l = read
	return nil
}

func (db *database) SetUint64(key []byte, val uint64) error {
	return db.Set(key, append(binary.BigEndian.AppendUint64(nil, val), checksum(key, val)...))
}

func (db *database) GetUint64(key []byte) (uint64, error) {
	raw, err := db.Get(key)
	if err != nil {
		return 0, err
	}
	if len(raw) >= 8 {
		if val := binary.BigEndian.Uint64(raw); len(raw) == 8 || bytes.Equal(raw[8:], checksum(key, val)) {
			return val, nil
		}
	}
	return 0, db.damaged(string(key) + " does not match its checksum")
}

// damaged returns the error for a damaged part of the file, and stops a member that is running.
func (db *database) damaged(what string) error {
	err := fmt.Errorf("%w: %s: %s", ErrDamaged, db.path, what)
	if db.onDamage != nil {
		db.onDamage(err)
	}
	return err
}

// damagedData replaces the data of a damaged entry in a [salvagedLog]. It cannot be decoded.
var damagedData = []byte("this entry is damaged")

// IsDamaged reports whether an entry from [Store.Read] only stands for one that does not match its checksum.
func IsDamaged(l *raft.Log) bool { return bytes.Equal(l.Data, damagedData) }

// salvagedLog is the log of a stopped member. In place of a damaged entry, it has one that cannot be applied, so that a
// recovery can leave it out. A single server has no other copy of the entries around it.
type salvagedLog struct {
	*database
	snapshots raft.SnapshotStore
}

// GetLog implements raft.LogStore. The term of a damaged entry is the lowest one that it can have had.
func (s salvagedLog) GetLog(index uint64, l *raft.Log) error {
	if err := s.database.GetLog(index, l); !errors.Is(err, ErrDamaged) {
		return err
	}
	kept, err := s.snapshots.List()
	if err != nil {
		return err
	}
	var before raft.Log
	_ = s.GetLog(index-1, &before) // without that entry, the snapshot tells the term
	*l = raft.Log{Index: index, Term: before.Term, Type: raft.LogCommand, Data: damagedData}
	if len(kept) > 0 && kept[0].Index <= index {
		l.Term = max(l.Term, kept[0].Term)
	}
	return nil
}
