package tlsconf

import (
	"errors"

	"namesrv/remoting/gate"
	"namesrv/server/config"
)

// Check returns all mistakes in the TLS settings, and in the files that they name.
func Check(cfg *config.Config) error {
	mode := ClientMode(cfg)
	_, refusal, dialErr := brokerDial(cfg, mode)
	if mode == gate.Permissive {
		mode = gate.Enforcing // report unusable TLS files as a mistake, although a server that also accepts plain text only logs a warning about them
	}
	_, gateErr := ClientGate(cfg, mode)
	_, peerErr := Peer(cfg)
	_, adminErr := loadAdminCert(cfg)
	return errors.Join(gateErr, refusal, dialErr, peerErr, adminErr)
}
