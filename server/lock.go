package server

import (
	"context"
	"errors"
	"time"

	"namesrv/cluster/disk"
	"namesrv/internal/settings"
	"namesrv/internal/util/wait"
	"namesrv/server/config"
)

// lockTimeout covers the steps of a shutdown that follow the closing of the client port.
var lockTimeout = transferTimeout + drainTimeout

// awaitDataDir waits until no other process has locked the data directory. A stopping server closes its client port
// first, so a script that watches this port starts the next server too early.
//
// It returns disk.ErrInUse after the timeout, or as soon as isHopeless returns true, and the error of ctx if that ends.
func awaitDataDir(ctx context.Context, cfg *config.Config, isHopeless func() bool) error {
	timeout := lockTimeout
	if cfg.Settings.Bool(settings.ShutdownGracefully) {
		timeout += cfg.Settings.Seconds(settings.ShutdownWaitSeconds)
	}
	err := checkUnlocked(cfg.DataDir)
	if err == nil || isHopeless() {
		return err
	}
	cfg.Logger.Info("waiting for another process to release the data directory", "dir", cfg.DataDir, "timeout", timeout)
	for deadline := time.Now().Add(timeout); err != nil && time.Now().Before(deadline) && !isHopeless(); {
		if !wait.Sleep(ctx, pollInterval) {
			return ctx.Err()
		}
		err = checkUnlocked(cfg.DataDir)
	}
	return err
}

// checkUnlocked returns nil or disk.ErrInUse. It leaves other errors to the startup checks, which explain them better.
func checkUnlocked(dir string) error {
	if disk.ReadIdentity(dir).MemberID == "" {
		return nil // no server has run here, and locking would create the directory
	}
	lock, err := disk.Lock(dir)
	if errors.Is(err, disk.ErrInUse) {
		return err
	}
	if err == nil {
		_ = lock.Close() // nothing was written
	}
	return nil
}
