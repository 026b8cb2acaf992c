package serve

import (
	"net"

	"namesrv/server/config"
)

// resolveListeners fills in Config.ListenIPs. Of several addresses of a name, it chooses the same as net.Listen. It
// leaves out a name that does not resolve, because the server explains this error when it opens the port.
func resolveListeners(cfg *config.Config) {
	cfg.ListenIPs = make(map[string]string)
	for _, l := range cfg.Listeners() {
		host := l.Addr.Host
		if host == "" || net.ParseIP(host) != nil || cfg.ListenIPs[host] != "" {
			continue
		}
		if found, err := net.ResolveTCPAddr("tcp", l.Addr.String()); err == nil {
			cfg.ListenIPs[host] = found.AddrPort().Addr().Unmap().String()
		}
	}
}
