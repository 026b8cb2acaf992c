package server

import (
	"context"
	"encoding/json"
	"path/filepath"
	"slices"
	"time"

	"namesrv/internal/util/files"
	"namesrv/internal/util/wait"
)

// reachableFile lists the brokers whose ports this peer can reach. After a restart, it shows whether a failed probe means
// anything. It is only a hint: without it, a broker that does not return stays in the routes for 65 s instead of 35 s.
const (
	reachableFile     = "reachable-brokers.json"
	reachableInterval = time.Second
	maxReachableBytes = 64 << 20
)

// rememberReachable loads the list, and then saves each change until ctx ends. It ignores all errors, because the Raft log
// reports a failing disk. Nothing waits for it, since the disk may hang.
func (p *runningPeer) rememberReachable(ctx context.Context) {
	path := filepath.Join(p.cfg.DataDir, reachableFile)
	var saved []string
	if text, err := files.Read(path, maxReachableBytes); err == nil && json.Unmarshal(text, &saved) == nil {
		p.sessions.AssumeReachable(saved)
	}
	for wait.Tick(ctx, reachableInterval) {
		if keys := p.sessions.Reachable(); p.node.HasBeenUpToDate() && !slices.Equal(keys, saved) {
			text, _ := json.Marshal(keys) // strings always encode
			_ = p.cfg.Disk.Write(func() error { return files.Replace(path, text, 0o600) })
			saved = keys
		}
	}
}
