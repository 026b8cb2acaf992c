package serve

import (
	"fmt"
	"net"
	"slices"
	"strings"

	"namesrv/internal/settings"
	"namesrv/internal/util/hostport"
	"namesrv/internal/util/input"
	"namesrv/server/config"
)

// avoidClientPorts moves our own ports if nobody has asked for them, and the file of an Apache server wants them for clients.
func (l *loader) avoidClientPorts() {
	cfg := l.cfg
	if cfg.BootstrapExpect != config.Standalone || l.values[settings.PeerAdvertise] != "" { // other peers and scripts count on these ports
		cfg.NotGiven = slices.DeleteFunc(cfg.NotGiven, func(flag string) bool { return flag == config.FlagPeerListen || flag == config.FlagAdminListen })
	}
	for flag, addr := range map[string]*hostport.Addr{config.FlagPeerListen: &cfg.PeerListen, config.FlagAdminListen: &cfg.AdminListen} {
		overlaps := func(other config.Listener) bool { return cfg.Overlap(*addr, other.Addr) }
		if slices.Contains(cfg.NotGiven, flag) && slices.ContainsFunc(cfg.ClientListeners(), overlaps) {
			addr.Port = 0
		}
	}
}

// listenAsController opens the port at which brokers reach the controller of an Apache server with the same file, if it is free.
func (l *loader) listenAsController() {
	cfg := l.cfg
	if !cfg.Settings.Bool(settings.EnableController) {
		return
	}
	entries := input.List(l.inFile[settings.ControllerPeers])
	note := func(format string, args ...any) {
		l.problems = append(l.problems, settings.Problem{Severity: settings.Notice, Text: settings.ControllerPeers + fmt.Sprintf(format, args...)})
	}
	if len(entries) > 1 && cfg.BootstrapExpect == config.Standalone {
		note(" lists %d controllers, but this server is standalone, so they could elect different masters: "+
			"form a cluster (see docs/deploy.md)", len(entries))
	}
	for _, entry := range entries {
		id, text, _ := strings.Cut(entry, "-")
		addr, err := hostport.Parse(text)
		if err != nil {
			note(": %.80q is ignored, because it is not of the form ID-HOST:PORT", entry)
		}
		if err != nil || id != l.inFile[settings.ControllerSelf] && len(entries) > 1 {
			continue
		}
		if !addr.Loopback() && !addr.Unspecified() {
			cfg.ControllerHost = addr.Host
		}
		if !addr.Loopback() {
			addr.Host = cfg.Listen.Host
		}
		isTaken := func(other config.Listener) bool { return other.Addr.Port == addr.Port }
		switch {
		case cfg.ControllerListen.Port != 0 || slices.ContainsFunc(cfg.ClientListeners(), isTaken):
		case slices.ContainsFunc(cfg.Listeners(), isTaken) || !isFree(addr):
			note(": port %d is in use, so brokers must use the client port to reach the controller", addr.Port)
		default:
			cfg.ControllerListen = addr
			note(" opens %s, which serves the same requests as the client port", addr)
		}
	}
}

func isFree(addr hostport.Addr) bool {
	l, err := net.Listen("tcp", addr.String())
	return err == nil && l.Close() == nil
}
