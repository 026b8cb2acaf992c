package format1

import (
	"hash/crc32"

	"google.golang.org/protobuf/proto"

	"namesrv/internal/format1/format1pb"
)

// Format 1 refuses larger restores, in bytes.
const (
	maxUpload         = 512 << 20
	maxInflatedUpload = 4 << 30
)

// upload is a backup that arrives in several log entries.
type upload struct {
	*format1pb.RestoreBegin
	data []byte
}

// beginRestore replaces an unfinished restore by a new one. A late copy of the command has no effect.
func (t *tables) beginRestore(m *format1pb.RestoreBegin) {
	isCopy := t.restored == m.Id || t.upload != nil && proto.Equal(t.upload.RestoreBegin, m)
	if !isCopy && m.Size <= maxUpload && m.Inflated <= maxInflatedUpload {
		t.upload = &upload{RestoreBegin: m}
	}
}

func (t *tables) addPart(m *format1pb.RestorePart) {
	u := t.upload
	if u != nil && u.Id == m.Id && uint64(len(u.data)) == m.Offset && m.Offset+uint64(len(m.Data)) <= u.Size {
		u.data = append(u.data, m.Data...)
	}
}

func (t *tables) dropRestore(m *format1pb.RestoreDrop) {
	if u := t.upload; u != nil && u.Id == m.Id && uint64(len(u.data)) <= m.HaveAtMost {
		t.upload = nil
	}
}

// commitRestore replaces everything but the settings by the uploaded backup. A damaged backup only ends the restore.
func (t *tables) commitRestore(id string, index uint64) {
	u := t.upload
	if u == nil || u.Id != id {
		return
	}
	t.upload = nil
	if uint64(len(u.data)) != u.Size || crc32.Checksum(u.data, castagnoli) != u.Checksum {
		return
	}
	plain, err := inflate(u.data, u.Inflated)
	if err != nil {
		return
	}
	saved, _, err := readTables(plain)
	if err != nil {
		return
	}
	for _, l := range saved.registered {
		l.Registered, l.Birth = index, index
	}
	saved.options, saved.initialized, saved.upload, saved.restored = t.options, t.initialized, nil, id
	*t = *saved
}
