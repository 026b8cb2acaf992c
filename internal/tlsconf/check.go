package tlsconf

import (
	"errors"
	"fmt"

	"namesrv/remoting/handshake"
	"namesrv/server/config"
)

// Check returns all mistakes in the TLS settings, and in the files that they name.
func Check(cfg *config.Config) error {
	mode := ClientMode(cfg)
	_, refusal, dialErr := brokerDial(cfg, mode)
	isOptional, strict := mode == handshake.Permissive, mode
	if isOptional {
		strict = handshake.Enforcing // unusable files are a mistake, although startup only warns of them
	}
	_, gateErr := clientGate(cfg, strict, mode)
	if gateErr != nil && isOptional {
		gateErr = fmt.Errorf("%w; only plain text would work", gateErr)
	}
	_, peerErr := Peer(cfg)
	_, adminErr := loadAdminCert(cfg)
	return errors.Join(gateErr, refusal, dialErr, peerErr, adminErr)
}
