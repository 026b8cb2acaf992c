package format1

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"time"

	"namesrv/fsm"
)

// backupMagic begins a file of "namesrv snapshot save". The length of the header (4 bytes) follows, the header as JSON,
// the length of the tables (8 bytes), the tables, and a CRC-32C.
const backupMagic = "NSRVSAVE\x00\x00\x00\x01"

// IsBackup reports whether data begins like a backup of format 1: a file of "namesrv snapshot save", or the bare tables
// that the HTTP API returned.
func IsBackup(data []byte) bool {
	return bytes.HasPrefix(data, []byte(backupMagic)) || bytes.HasPrefix(data, []byte(tablesMagic))
}

// UpgradeBackup converts a backup of format 1, and returns all other data unchanged. Settings that format 1 lacks are taken
// from present, so that a restore does not change them.
func UpgradeBackup(data []byte, present fsm.ClusterSettings) (_ []byte, err error) {
	if !IsBackup(data) {
		return data, nil
	}
	var from fsm.SnapshotOrigin
	if bytes.HasPrefix(data, []byte(backupMagic)) {
		if from, data, err = unwrapBackup(data); err != nil {
			return nil, err
		}
	}
	t, index, err := readTables(data)
	if err != nil {
		return nil, err
	}
	if from.Index == 0 {
		from.Index = index
	}
	return t.asFormat2(from, present)
}

// unwrapBackup returns the header and the tables of a backup file.
func unwrapBackup(file []byte) (fsm.SnapshotOrigin, []byte, error) {
	file, err := withoutChecksum(file)
	if err != nil {
		return fsm.SnapshotOrigin{}, nil, err
	}
	const headerAt = len(backupMagic) + 4
	if len(file) < headerAt {
		return fsm.SnapshotOrigin{}, nil, errDamaged
	}
	headerEnd := uint64(headerAt) + uint64(binary.BigEndian.Uint32(file[len(backupMagic):]))
	var header struct {
		Cluster string    `json:"cluster"`
		Index   uint64    `json:"index"`
		Saved   time.Time `json:"saved"`
		Program string    `json:"program"`
	}
	if headerEnd+8 > uint64(len(file)) || json.Unmarshal(file[headerAt:headerEnd], &header) != nil {
		return fsm.SnapshotOrigin{}, nil, errDamaged
	}
	return fsm.SnapshotOrigin{Cluster: header.Cluster, Index: header.Index, Saved: header.Saved.Unix(), Program: header.Program}, file[headerEnd+8:], nil
}
