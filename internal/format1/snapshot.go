package format1

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"namesrv/fsm/fsmpb"
	"namesrv/internal/format1/format1pb"
)

// The first bytes of stored data, each with the number of its version. All numbers are big-endian.
const (
	// tablesMagic is followed by the log index (8 bytes), records with their lengths, the length 0, and a CRC-32C.
	tablesMagic = "NSRVSNAP\x00\x00\x00\x01"
	// raftMagic begins a snapshot of Raft. The length (4 bytes) and the CRC-32C of the members' state follow, then this
	// state, and then the tables.
	raftMagic = "namesrv\x00\x01"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// readRaftSnapshot returns the tables in a snapshot of Raft. It skips the addresses of the members, because a member
// announces them again at its start.
func readRaftSnapshot(data []byte) (*tables, error) {
	rest, ok := bytes.CutPrefix(data, []byte(raftMagic))
	if !ok || len(rest) < 8 || uint64(binary.BigEndian.Uint32(rest)) > uint64(len(rest)-8) {
		return nil, errDamaged
	}
	t, _, err := readTables(rest[8+binary.BigEndian.Uint32(rest):])
	return t, err
}

// withoutChecksum returns the data before the CRC-32C at its end.
func withoutChecksum(data []byte) ([]byte, error) {
	end := len(data) - crc32.Size
	if end < 0 || crc32.Checksum(data[:end], castagnoli) != binary.BigEndian.Uint32(data[end:]) {
		return nil, fmt.Errorf("%w: it is truncated or does not match its checksum", errDamaged)
	}
	return data[:end], nil
}

// readTables decodes tables, and returns the log index that they include.
func readTables(data []byte) (*tables, uint64, error) {
	data, err := withoutChecksum(data)
	if err != nil {
		return nil, 0, err
	}
	rest, ok := bytes.CutPrefix(data, []byte(tablesMagic))
	if !ok || len(rest) < 8 {
		return nil, 0, errDamaged
	}
	index, l := binary.BigEndian.Uint64(rest), &loader{tables: newTables()}
	for rest = rest[8:]; !bytes.Equal(rest, []byte{0}); {
		raw, size := protowire.ConsumeBytes(rest)
		m := new(format1pb.Record)
		if size < 0 || proto.Unmarshal(raw, m) != nil || !l.add(m) {
			return nil, 0, errDamaged
		}
		rest = rest[size:]
	}
	for _, g := range l.groups {
		if len(g.members) == 0 {
			return nil, 0, errDamaged
		}
	}
	return l.tables, index, nil
}

// loader builds tables from the records of a snapshot.
type loader struct {
	*tables
	order  []*group          // groups in the order of their records
	values map[string]string // namespace of the last record
}

// add returns false if a record does not fit the earlier ones.
func (l *loader) add(m *format1pb.Record) bool {
	switch kind := m.Kind.(type) {
	case nil:
		return false
	case *format1pb.Record_Meta:
		l.initialized, l.restored = kind.Meta.Initialized, kind.Meta.Restored
		l.setOptions(kind.Meta.Options)
	case *format1pb.Record_Broker:
		g := newGroup()
		g.cluster, g.zone, g.acting = kind.Broker.Cluster, kind.Broker.Zone, kind.Broker.Acting
		l.groups[kind.Broker.Name], l.order = g, append(l.order, g)
	case *format1pb.Record_Live:
		if l.groups[kind.Live.Broker] == nil {
			return false
		}
		l.enter(kind.Live)
	case *format1pb.Record_Topic:
		return l.addTopic(kind.Topic)
	case *format1pb.Record_Namespace:
		l.values = l.namespace(kind.Namespace)
	case *format1pb.Record_Value:
		if l.values == nil {
			return false
		}
		l.values[kind.Value.Key] = kind.Value.Value
	case *format1pb.Record_Restoring:
		l.upload = &upload{RestoreBegin: kind.Restoring}
	case *format1pb.Record_RestorePart:
		if l.upload == nil {
			return false
		}
		l.upload.data = append(l.upload.data, kind.RestorePart...)
	}
	return true
}

func (l *loader) addTopic(m *fsmpb.Topic) bool {
	queues, err := rows(m.Queues, len(m.Brokers))
	if err != nil {
		return false
	}
	for i, position := range m.Brokers {
		if int(position) >= len(l.order) {
			return false
		}
		l.order[position].queues[m.Name] = queues[i]
	}
	l.putMappings(m.Mappings)
	return true
}
