package tlsconf

import (
	"crypto/tls"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/tlsutil/certwatch"
	"namesrv/remoting/handshake"
	"namesrv/server/config"
)

// Admin returns the TLS configuration of the admin port, which reloads its certificate when the files change.
// Config.AdminCert must be set.
func Admin(cfg *config.Config) (*tls.Config, error) {
	current, err := handshake.Files{
		Identity: handshake.Identity{CertFile: cfg.AdminCert, KeyFile: cfg.AdminKey},
		Build: func() (*tls.Config, error) {
			pair, err := loadAdminCert(cfg)
			return &tls.Config{Certificates: []tls.Certificate{pair}}, err
		},
		Use: certwatch.AdminPort, Inventory: cfg.Certificates, Logger: cfg.Logger.Named("tls"),
	}.Watch()
	if err != nil {
		return nil, err
	}
	warnOfExpiry(cfg.Logger, "--admin-cert", current().Certificates[0], time.Now())
	return &tls.Config{
		MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1"},
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return &current().Certificates[0], nil },
	}, nil
}

// loadAdminCert returns the certificate of the admin port, or an empty one if the port uses plain HTTP.
func loadAdminCert(cfg *config.Config) (tls.Certificate, error) {
	if cfg.AdminCert == "" {
		return tls.Certificate{}, nil
	}
	pair, err := handshake.Identity{CertFile: cfg.AdminCert, KeyFile: cfg.AdminKey}.Load()
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("--admin-cert and --admin-key: %w", err)
	}
	return pair, nil
}

// expiryWarning is how long before the expiry of a certificate the server begins to warn of it. It logs this warning
// when it starts.
const expiryWarning = 30 * 24 * time.Hour

// warnOfExpiry logs a warning if a certificate expires soon.
func warnOfExpiry(log hclog.Logger, flag string, pair tls.Certificate, now time.Time) {
	if end := pair.Leaf.NotAfter; end.Sub(now) < expiryWarning {
		log.Warn("a certificate expires soon: replace the file", "flag", flag, "expires", end.Format(time.DateOnly))
	}
}
