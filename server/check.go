package server

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"namesrv/cluster/disk"
	"namesrv/internal/advice"
	"namesrv/internal/backups"
	"namesrv/internal/tlsconf"
	"namesrv/internal/util/files"
	"namesrv/server/config"
)

// Check returns all mistakes in the configuration and in the files that it names, and logs warnings about its ports. It
// opens no port and changes no file, so it can run beside a server with the same configuration.
func Check(cfg *config.Config) error {
	cfg = withDefaults(cfg)
	configErr := cmp.Or(keepPeerPort(cfg), cfg.Validate())
	warnAboutLoopback(cfg)
	warnAboutTempDir(cfg)
	tlsErr := tlsconf.Check(cfg)
	_, kvErr := bootstrapSettings(cfg)
	_, tokenErr := adminToken(cfg, func(*config.Config) (string, error) { return "", nil })
	_, keysErr := openKeysFile(cfg)
	all := []error{configErr, keysErr, checkDataDir(cfg), checkBackupDir(cfg), tokenErr, tlsErr, kvErr}
	for i, err := range all {
		all[i] = advice.AddOnPermission(err, cfg.DataDir)
	}
	return errors.Join(all...)
}

// checkDataDir checks the data directory without creating it or writing to it.
func checkDataDir(cfg *config.Config) error {
	info, err := os.Stat(cfg.DataDir)
	if errors.Is(err, fs.ErrNotExist) && files.FileInTheWay(cfg.DataDir) == "" {
		return nil
	}
	if err != nil {
		return unusableDataDir(cfg.DataDir, err)
	}
	if !info.IsDir() {
		return fmt.Errorf("--data-dir %s is not a directory", cfg.DataDir)
	}
	id := disk.ReadIdentity(cfg.DataDir)
	if owner := id.ClaimedBy(); owner != "" && cfg.NodeIDGiven && owner != cfg.NodeID {
		return fmt.Errorf("--data-dir %s belongs to node %s, but --node-id is %s", cfg.DataDir, owner, cfg.NodeID)
	}
	err = disk.Check(cfg.DataDir, 1) // a running peer has locked its log, so assume that the log is complete
	// Whoever may write to the directory could be the server's next user, even if its files belong to the previous one.
	isOfAnotherUser := errors.Is(files.CheckWritable(cfg.DataDir), fs.ErrPermission)
	if errors.Is(err, fs.ErrPermission) && isOfAnotherUser { // the server may well run as that user
		cfg.Logger.Warn("the server would not start as this user", "error", advice.AddOnPermission(err, cfg.DataDir))
		err = nil
	}
	return cmp.Or(id.CheckFormat(cfg.DataDir), err)
}

// checkBackupDir is stricter than startup, where a bad backup directory must not keep the peer from serving routes.
func checkBackupDir(cfg *config.Config) error {
	if cfg.BackupDir == "" {
		return nil
	}
	if err := backups.CheckDir(cfg.BackupDir); err != nil {
		return fmt.Errorf("--backup-dir: %w", err)
	}
	return nil
}
