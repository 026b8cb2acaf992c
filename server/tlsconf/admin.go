package tlsconf

import (
	"crypto/tls"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/remoting/gate"
	"namesrv/server/config"
)

// Admin returns the TLS configuration of the admin port. Config.AdminCert must be set.
func Admin(cfg *config.Config) (*tls.Config, error) {
	pair, err := loadAdminCert(cfg)
	if err != nil {
		return nil, err
	}
	warnOfExpiry(cfg.Logger, "--admin-cert", pair, time.Now())
	return &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{pair}, NextProtos: []string{"http/1.1"}}, nil
}

// loadAdminCert returns the certificate of the admin port, or an empty one if the port uses plain HTTP.
func loadAdminCert(cfg *config.Config) (tls.Certificate, error) {
	if cfg.AdminCert == "" {
		return tls.Certificate{}, nil
	}
	pair, err := gate.Identity{CertFile: cfg.AdminCert, KeyFile: cfg.AdminKey}.Load()
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("--admin-cert and --admin-key: %w", err)
	}
	return pair, nil
}

// expiryWarning is how long before the expiry of a certificate the server begins to warn of it. It logs this warning
// when it starts.
const expiryWarning = 30 * 24 * time.Hour

// warnOfExpiry logs a warning if a certificate expires soon. The server reads the certificates of
// the admin port and the peer port only when it starts, so a new certificate needs a restart.
func warnOfExpiry(log hclog.Logger, flag string, pair tls.Certificate, now time.Time) {
	if end := pair.Leaf.NotAfter; end.Sub(now) < expiryWarning {
		log.Warn("a certificate expires soon: replace the file and restart this peer", "flag", flag, "expires", end.Format(time.DateOnly))
	}
}
