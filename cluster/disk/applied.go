package disk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"

	"namesrv/internal/util/files"
)

// appliedFile contains a [Position]: index and term with eight bytes each, and a CRC-32 of both and of the cluster's
// UUID, all big-endian. It is not part of the log file, so that writing it never delays a log entry.
const appliedFile = "applied"

// Position identifies a log entry. Two logs of one cluster that both contain it are equal up to there.
type Position struct{ Index, Term uint64 }

func (p Position) encode(cluster string) []byte {
	raw := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, p.Index), p.Term)
	return binary.BigEndian.AppendUint32(raw, crc32.Update(crc32.ChecksumIEEE(raw), crc32.IEEETable, []byte(cluster)))
}

// SaveApplied stores the position of a committed log entry that this member has applied. It overwrites the file in
// place, which needs no free space and no change of the directory. Calls must not overlap.
func (d *Dir) SaveApplied(p Position) error {
	if err := d.CheckPath(); err != nil {
		return fmt.Errorf("store the applied index: %w", err)
	}
	path := filepath.Join(d.path, appliedFile)
	_, err := os.Stat(path)
	isNew := err != nil
	f, err := openFile(path, os.O_CREATE|os.O_WRONLY, privateFile)
	if err != nil {
		return fmt.Errorf("store the applied index: %w", err)
	}
	_, err = f.Write(p.encode(d.Identity().UUID))
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil && isNew {
		err = files.SyncDir(d.path)
	}
	if err != nil {
		return fmt.Errorf("store the applied index: %w", err)
	}
	return nil
}

// ForgetApplied deletes the applied index of a data directory whose log is about to be replaced.
func ForgetApplied(path string) error { return remove(path, appliedFile) }

// Applied returns what SaveApplied has stored, or the zero Position if there is no file. It returns an error if the
// file is damaged, or was written before a recovery. The log may lack the entry, for example after a newer snapshot.
func (d *Dir) Applied() (Position, error) {
	path := filepath.Join(d.path, appliedFile)
	raw, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Position{}, nil
	}
	if err != nil {
		return Position{}, fmt.Errorf("read the applied index: %w", err)
	}
	if len(raw) >= 16 {
		p := Position{Index: binary.BigEndian.Uint64(raw), Term: binary.BigEndian.Uint64(raw[8:])}
		if bytes.HasPrefix(raw, p.encode(d.Identity().UUID)) {
			return p, nil
		}
	}
	return Position{}, fmt.Errorf("%s predates a recovery or does not match its checksum", path)
}
