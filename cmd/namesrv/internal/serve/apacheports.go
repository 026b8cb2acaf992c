package serve

import (
	"net"
	"slices"
	"strings"

	"namesrv/internal/hostport"
	"namesrv/internal/input"
	"namesrv/internal/settings"
	"namesrv/server/config"
)

// avoidClientPorts moves our own ports if nobody has asked for them, and the file of an Apache server wants them for clients.
func (l *loader) avoidClientPorts() {
	cfg := l.cfg
	if cfg.BootstrapExpect != config.Standalone || l.values[settings.PeerAdvertise] != "" { // other peers count on this port
		cfg.NotGiven = slices.DeleteFunc(cfg.NotGiven, func(flag string) bool { return flag == config.FlagPeerListen })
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
	for _, entry := range entries {
		id, text, _ := strings.Cut(entry, "-")
		addr, err := hostport.Parse(text)
		if err != nil || id != l.inFile[settings.ControllerSelf] && len(entries) > 1 {
			continue
		}
		if !addr.Loopback() && !addr.Unspecified() {
			cfg.ControllerHost = addr.Host
		}
		addr.Host = cfg.Listen.Host
		isTaken := func(other config.Listener) bool { return other.Addr.Port == addr.Port }
		if cfg.ControllerListen.Port == 0 && !slices.ContainsFunc(cfg.Listeners(), isTaken) && isFree(addr) {
			cfg.ControllerListen = addr
		}
	}
}

func isFree(addr hostport.Addr) bool {
	l, err := net.Listen("tcp", addr.String())
	return err == nil && l.Close() == nil
}
