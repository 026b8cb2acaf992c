package server

import (
	"context"
	"errors"
	"time"

	"namesrv/cluster/disk"
	"namesrv/internal/advice"
	"namesrv/internal/util/loglimit"
	"namesrv/internal/util/wait"
	"namesrv/server/config"
)

const setAsideRetry = 2 * time.Second

// setDataAside prepares the data directory of a removed peer for its next membership. It retries until the disk works,
// because a failing disk is a common reason to remove a peer. member is the ID of the removed member, or "" if the
// directory records the removal. It returns false if ctx has ended.
func setDataAside(ctx context.Context, cfg *config.Config, member string) bool {
	var warnings loglimit.Limit
	for {
		done := make(chan error, 1)
		go func() { done <- disk.SetAside(cfg.DataDir, member, cfg.Disk, cfg.Logger) }()
		select {
		case <-ctx.Done(): // a hung disk must not block the shutdown
			return false
		case err := <-done:
			if err == nil {
				cfg.Logger.Info("set this removed peer's data aside", "dir", disk.AsideDir(cfg.DataDir))
				return true
			}
			if errors.Is(err, disk.ErrReplaced) {
				cfg.Logger.Warn("the data directory now belongs to another member; starting with its data", "dir", cfg.DataDir)
				return true
			}
			if warnings.Allow("") {
				cfg.Logger.Error("failed to set this removed peer's data aside; retrying",
					"error", advice.AddOnPermission(err, cfg.DataDir))
			}
		}
		if !wait.Sleep(ctx, setAsideRetry) {
			return false
		}
	}
}
