package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"namesrv/cluster/disk"
	"namesrv/internal/settings"
	"namesrv/internal/util/wait"
)

// ErrRemoved is the result of Run after the cluster has removed the running peer. Run has logged this already.
var ErrRemoved = errors.New("this peer was removed from its cluster")

// waitUntilUpToDate waits until this peer has applied all committed log entries, or until ctx ends. A new peer first
// waits until it belongs to a cluster, however long that takes. After that, the peer waits for at most leaderTimeout,
// because some clients try only this peer until it answers. While it is applying log entries, it waits up to catchUpTimeout.
func (p *runningPeer) waitUntilUpToDate(ctx context.Context) {
	if !p.node.WasMember() && p.node.Formed(ctx) != nil {
		<-ctx.Done() // ctx also ends after a failure of the Raft member
		return
	}
	wait.Until(ctx, pollInterval, func() bool { return !p.node.IsJoining() }) // it has no last known state to serve
	for began := time.Now(); ctx.Err() == nil && time.Since(began) < catchUpTimeout; {
		applied := p.node.Applied()
		if p.canServeWithin(ctx, time.Second) {
			return
		}
		if time.Since(began) >= leaderTimeout && p.node.Applied() == applied {
			break
		}
	}
	if ctx.Err() == nil && !p.node.SeemsRemoved() {
		p.cfg.Logger.Warn("no leader yet: serving clients, but many requests will fail until there is one",
			"has_last_known_state", p.node.HasLastKnownState(), "index", p.node.Applied())
	}
}

// canServeWithin reports whether this peer becomes current in the given time, or has a fault that no election can help.
func (p *runningPeer) canServeWithin(ctx context.Context, limit time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for ctx.Err() == nil {
		_, err := p.node.ReadIndex(ctx)
		if isolated := p.node.Status().Isolation; err == nil || isolated != nil && isolated.Cause.IsDisk() && p.node.HasLastKnownState() {
			return true
		}
		select {
		case <-time.After(pollInterval):
		case <-ctx.Done():
		}
	}
	return false
}

// reportNewCluster logs that a standalone server has created its own cluster, which it can never merge with another.
func (p *runningPeer) reportNewCluster() {
	cfg := p.cfg
	if p.node.WasMember() || !disk.ReadIdentity(cfg.DataDir).Standalone {
		return
	}
	cfg.Logger.Info("created a new single-node cluster", "cluster", p.node.UUID(), "dir", cfg.DataDir)
	hasPeerSecurity := cfg.PeerSecretFile != "" || cfg.PeerCA != "" || cfg.PeerNetworkTrusted
	if hasPeerSecurity || cfg.PeerAdvertiseGiven {
		cfg.Logger.Warn("peer flags are set, but --bootstrap-expect is not. If this peer was meant to join a cluster, stop it, "+
			"empty its data directory, and start it with --bootstrap-expect 0", "dir", cfg.DataDir)
	}
}

// reportSettings logs which settings of this peer have no effect, so that nobody relies on them.
func (p *runningPeer) reportSettings() {
	if names := p.cfg.Settings.WithoutEffect(); len(names) > 0 {
		p.cfg.Logger.Info("ignoring settings that have no effect in namesrv", "names", names)
	}
	options := p.tables.State().Settings()
	for name, value := range p.cfg.Settings.ClusterOptions() {
		if shared, _ := options.Get(name); shared != value {
			p.cfg.Logger.Warn("ignoring a setting in the -c file, because the cluster has a different value; "+
				"to change it, run: namesrv config set", "name", name, "file", value, "cluster", shared)
		}
	}
}

// apacheAddress formats the address of a listener like the Apache name server, which writes 0.0.0.0 for all interfaces.
func apacheAddress(l net.Listener) string {
	a, ok := l.Addr().(*net.TCPAddr)
	if ok && a.IP.IsUnspecified() {
		return fmt.Sprintf("0.0.0.0:%d", a.Port)
	}
	return l.Addr().String()
}

func (p *runningPeer) transferLeadership() {
	ctx, cancel := context.WithTimeout(context.Background(), max(transferTimeout, 8*p.node.RoundTrip()))
	defer cancel()
	if err := p.node.PrepareShutdown(ctx); err != nil {
		p.cfg.Logger.Warn("leadership was not transferred", "error", err)
	}
}

// awaitClients implements the setting enableShutdownGracefully: it goes on answering, and closes each connection between two
// refreshes of its client. GO_AWAY would fail a query, because Java then connects to the same address again.
func (p *runningPeer) awaitClients() {
	if !p.cfg.Settings.Bool(settings.ShutdownGracefully) {
		return
	}
	for end := time.Now().Add(p.cfg.Settings.Seconds(settings.ShutdownWaitSeconds)); time.Now().Before(end); time.Sleep(time.Second) {
		if _, areLeft := p.service.DisconnectClients(p.clients); !areLeft {
			return
		}
	}
}

// shutDownClientPort answers the client requests that have already arrived, and then closes all client
// connections.
func (p *runningPeer) shutDownClientPort(ctx context.Context) {
	if err := p.clients.Shutdown(ctx); err != nil {
		p.cfg.Logger.Warn("some in-flight requests did not complete before shutdown", "error", err)
	}
}

// disconnectClients closes the client connections of a removed peer, so that clients connect to
// another peer. A removed peer could only answer them with errors.
func (p *runningPeer) disconnectClients() {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	p.clients.CloseListeners()
	p.shutDownClientPort(ctx)
}

// closePorts closes all connections of a failed peer. It does not wait for requests in progress,
// because a broken disk may block them.
func (p *runningPeer) closePorts() {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	closed := make(chan struct{})
	go func() { defer close(closed); p.clients.Close() }()
	_ = p.admin.Shutdown(ctx)
	select {
	case <-closed:
	case <-ctx.Done():
	}
}
