package disk

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// Files are written by path, and a volume that is mounted late puts other files at the same paths. The lock does not
// protect them, because it stays with the hidden directory. Every write by path therefore checks the directory first.

// CheckPath returns an error if the path no longer leads to the directory that was opened: [ErrReplaced] until the log is
// open, and [ErrDamaged] afterwards.
func (d *Dir) CheckPath() error {
	d.changing.Lock()
	defer d.changing.Unlock()
	return d.checkPathLocked()
}

func (d *Dir) checkPathLocked() error {
	if d.store != nil && d.store.db != nil {
		return d.store.db.checkPath() // unlike the identity, the open log also tells a copy from its original
	}
	raw, err := os.ReadFile(IdentityPath(d.path))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read identity: %w", err)
	}
	var stored Identity
	own := d.Identity()
	if json.Unmarshal(raw, &stored) != nil || stored.MemberID != own.MemberID || stored.UUID != own.UUID {
		return replacedError(d.path)
	}
	return nil
}

func replacedError(dir string) error {
	return fmt.Errorf("%w: %s was deleted or has changed, as when a volume is mounted late. Nothing was written: restart the peer",
		ErrReplaced, IdentityPath(dir))
}
