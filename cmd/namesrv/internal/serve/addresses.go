package serve

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"namesrv/internal/access"
	"namesrv/internal/membership"
	"namesrv/internal/settings"
	"namesrv/internal/util/hostport"
	"namesrv/internal/util/input"
	"namesrv/server/config"
)

// setAddresses fills in the addresses on which the server listens, and the addresses that it advertises to clients and
// other peers.
func (l *loader) setAddresses() {
	cfg, values := l.cfg, l.values
	if values[settings.PeerListen] == "" {
		values[settings.PeerListen] = "0.0.0.0:9875"
		if cfg.BootstrapExpect == config.Standalone {
			values[settings.PeerListen], cfg.DefaultsToLoopback = "127.0.0.1:9875", true
		}
	}
	cfg.Listen = hostport.Addr{Host: cfg.Settings.Text(settings.BindAddress), Port: cfg.Settings.Int(settings.ListenPort)}
	if l.c.Bool(flagDev) {
		cfg.Listen.Host = "127.0.0.1"
	}
	l.setListeners()
	if cfg.Listen.Host == "" {
		cfg.Listen.Host = "0.0.0.0"
	}
	cfg.PeerListen = l.address("peer-listen", values[settings.PeerListen])
	if second := values[settings.ControlListen]; second != "" {
		cfg.ControllerListen = l.address("controller-listen", second)
	}
	cfg.AdminListen = l.address("admin-listen", values[settings.AdminListen])
	l.listenAsController()
	resolveListeners(cfg)
	l.avoidClientPorts()
	cfg.Advertise = l.advertisedAddr("advertise", values[settings.Advertise], cfg.Listen)
	cfg.PeerAdvertise = l.advertisedAddr("peer-advertise", values[settings.PeerAdvertise], cfg.PeerListen)
	cfg.PeerAdvertiseGiven = values[settings.PeerAdvertise] != ""
	cfg.AdminAdvertise = l.advertisedAddr("", "", cfg.AdminListen)
	l.replaceContainerID()
	if cfg.AdminTokenFile == "" && !cfg.AdminListen.Loopback() { // without a token, the HTTP port refuses requests to other host names
		cfg.AdminAdvertise = cfg.Resolved(cfg.AdminListen)
	}
	for _, entry := range input.List(values[settings.Join]) {
		addr, err := hostport.ParseWithDefault(entry, membership.DefaultPeerPort)
		if err != nil {
			l.errs = append(l.errs, fmt.Errorf("--join%s: %w", l.origins["join"], err))
		}
		cfg.Join = append(cfg.Join, addr)
	}
}

// replaceContainerID keeps a container ID out of the default client and HTTP addresses, if the operator has given a
// usable host. A real host name stays, because --peer-advertise may be on a network that clients cannot reach.
// deploy/compose/compose.yaml relies on this to advertise PEER_HOST.
func (l *loader) replaceContainerID() {
	if !containerIDs.MatchString(l.host) {
		return
	}
	cfg := l.cfg
	given := []hostport.Addr{cfg.PeerAdvertise, cfg.Advertise}
	i := slices.IndexFunc(given, func(a hostport.Addr) bool { return a.Host != l.host && !a.Loopback() && !a.Unspecified() })
	if i < 0 {
		return
	}
	if l.values[settings.Advertise] == "" && cfg.Listen.Unspecified() {
		cfg.Advertise.Host = given[i].Host
	}
	if cfg.AdminListen.Unspecified() {
		cfg.AdminAdvertise.Host = given[i].Host
	}
}

// listenValues returns the setting listen from the property file, followed by the values of --listen.
func (l *loader) listenValues() []string {
	return append([]string{l.inFile[settings.Listen]}, l.c.StringSlice(flagListen)...)
}

// listeners returns the listening addresses by the name of the listener. Of several with one name, the last wins.
func (l *loader) listeners() map[string]string {
	byName := make(map[string]string)
	for _, value := range input.List(l.listenValues()...) {
		if name, addr, isNamed := strings.Cut(value, "="); isNamed {
			byName[name] = addr
		} else {
			byName[access.DefaultListener] = value
		}
	}
	return byName
}

func (l *loader) setListeners() {
	for _, list := range l.listenValues() {
		if unnamed := slices.DeleteFunc(input.List(list), func(value string) bool { return strings.Contains(value, "=") }); len(unnamed) > 1 {
			l.problems = append(l.problems, settings.Problem{Severity: settings.FailsCheck,
				Text: fmt.Sprintf("--listen %q: only the last unnamed address is used; to listen on "+
					"several addresses, name the others, as in NAME=HOST:PORT", list)})
		}
	}
	given := l.listeners()
	for _, name := range slices.Sorted(maps.Keys(given)) {
		addr := l.address(flagListen, given[name])
		if err := access.CheckName(name); err != nil {
			l.refuse(flagListen, name+"="+given[name], err.Error())
		}
		if name == access.DefaultListener {
			l.cfg.Listen = addr
			continue
		}
		if l.cfg.NamedListeners == nil {
			l.cfg.NamedListeners = make(map[string]hostport.Addr)
		}
		l.cfg.NamedListeners[name] = addr
	}
}

func (l *loader) address(flag, value string) hostport.Addr {
	addr, err := hostport.Parse(value)
	if err != nil {
		l.errs = append(l.errs, fmt.Errorf("--%s%s: %w", flag, l.origins[flag], err))
	}
	return addr
}

// advertisedAddr returns the address at which others can connect to a listener. By default this is the
// listener's own address, or the machine's host name if it listens on all interfaces.
func (l *loader) advertisedAddr(flag, value string, listen hostport.Addr) hostport.Addr {
	switch {
	case value != "":
		return l.address(flag, value)
	case listen.Unspecified():
		return hostport.Addr{Host: defaultHost(l.host), Port: listen.Port}
	}
	return listen
}
