package config

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"
)

// MinBackupInterval is the resolution of the timestamps in the names of backups.
const MinBackupInterval = time.Second

// validateBackups does not access the backup directory, because a hung one must not block startup.
func (c *Config) validateBackups() error {
	switch {
	case c.BackupDir == "":
		return nil
	case c.BackupInterval < MinBackupInterval || c.BackupKeep < 1:
		return errors.New("--backup-dir needs a --backup-interval of at least 1s and a --backup-keep of at least 1")
	case c.DataDir != "" && isInside(c.BackupDir, c.DataDir):
		return fmt.Errorf("--backup-dir %s is inside --data-dir %s, so the backups would be lost with the data: "+
			"choose another directory", c.BackupDir, c.DataDir)
	}
	return nil
}

func isInside(path, dir string) bool {
	path, pathErr := filepath.Abs(path)
	dir, dirErr := filepath.Abs(dir)
	relative, err := filepath.Rel(dir, path)
	return errors.Join(pathErr, dirErr, err) == nil && filepath.IsLocal(relative)
}
