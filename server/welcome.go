package server

import (
	"net"
	"strings"
)

// DefaultAdminURL is the URL of the HTTP API of a server on this machine with default settings. Commands use it unless
// --admin names another one.
const DefaultAdminURL = "http://127.0.0.1:9874"

// welcomeText returns the text that a server prints at its first start: its addresses, its data directory, and the
// command to try next.
func (p *runningPeer) welcomeText(clients net.Listener) string {
	cfg := p.cfg
	url := "http://"
	if cfg.AdminCert != "" {
		url = "https://"
	}
	url += p.adminAddr
	next := "namesrv status"
	if url != DefaultAdminURL {
		next += " --admin " + url
	}
	if cfg.AdminCert != "" && cfg.PeerCA != "" {
		next += " --admin-ca " + cfg.PeerCA
	}
	if cfg.AdminTokenFile != "" {
		next += " --token-file " + cfg.AdminTokenFile
	}
	data := cfg.DataDir
	if cfg.IsTemporary() {
		data += " (temporary, removed on exit)"
	}
	return strings.Join([]string{
		"  brokers and clients: " + withPort(cfg.Advertise, clients).String(),
		"  commands, metrics:   " + url,
		"  data:                " + data,
		"  next command:        " + next + "\n",
	}, "\n")
}
