package server

import (
	"context"
	"errors"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/httpapi"
	"namesrv/internal/peerreport"
	"namesrv/server/config"
)

const (
	loopbackAdvice = "listen on 0.0.0.0 or an IP address of this machine, or correct /etc/hosts"
	// loopbackReminder is the time between two warnings of a peer that is not in a cluster yet.
	loopbackReminder = 15 * time.Second
)

// loopbackPorts returns the listeners whose host names resolve to a loopback address.
func loopbackPorts(cfg *config.Config) (ports []peerreport.LoopbackPort) {
	for _, l := range cfg.Listeners() {
		if notice := cfg.LoopbackNotice(l); notice != "" {
			ports = append(ports, peerreport.LoopbackPort{Flag: l.Flag, Notice: notice})
		}
	}
	return ports
}

func warnAboutLoopback(cfg *config.Config) {
	for _, port := range loopbackPorts(cfg) {
		cfg.Logger.Warn("a port is open only to this machine", "because", port.Notice, "advice", loopbackAdvice)
	}
}

// remindOfLoopback repeats the warnings until this peer is in a cluster. Otherwise, the end of the log would only say
// that other peers do not answer.
func (p *runningPeer) remindOfLoopback(ctx context.Context) {
	for !p.node.WasMember() {
		limit, cancel := context.WithTimeout(ctx, loopbackReminder)
		err := p.node.Formed(limit)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return
		}
		warnAboutLoopback(p.cfg)
	}
}

// translate converts an error for the HTTP API. If this peer has no cluster or no leader, and other machines cannot
// reach its peer port, the message says so.
func (p *runningPeer) translate(err error) error {
	err = httpapi.Translate(err)
	notice := p.cfg.LoopbackNotice(config.Listener{Flag: config.FlagPeerListen, Addr: p.cfg.PeerListen})
	var problem *api.Error
	if notice == "" || !errors.As(err, &problem) || problem.Kind != api.KindWaiting && problem.Kind != api.KindNoLeader {
		return err
	}
	explained := *problem
	explained.Message += "; " + notice + ": " + loopbackAdvice
	return &explained
}
