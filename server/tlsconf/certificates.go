package tlsconf

import (
	"crypto/x509"
	"slices"

	"namesrv/findings"
	"namesrv/internal/pemfile"
	"namesrv/internal/settings"
	"namesrv/server/config"
)

// StartCertificates returns the certificates of the peer port and the admin port, which a server reads only at its start.
func StartCertificates(cfg *config.Config) []findings.Certificate {
	return slices.Concat(certificateOf(cfg.PeerCert, true), certificateOf(cfg.AdminCert, true))
}

// ClientCertificate returns the certificate of the client port. The server reloads this file when it changes.
func ClientCertificate(cfg *config.Config) []findings.Certificate {
	values, err := loadTLSSettings(cfg)
	if err != nil || values.testMode() {
		return nil
	}
	return certificateOf(values.text(settings.TLSServerCert), false)
}

// certificateOf returns the first certificate in a PEM file, which is the peer's own. The result is empty if the file
// cannot be read or contains no certificate.
func certificateOf(file string, restart bool) []findings.Certificate {
	if file == "" {
		return nil
	}
	blocks, err := pemfile.Read(file)
	if err != nil {
		return nil
	}
	for _, block := range blocks {
		der, _ := pemfile.Certificate(block)
		if cert, err := x509.ParseCertificate(der); err == nil {
			return []findings.Certificate{{File: file, Expires: cert.NotAfter, Restart: restart}}
		}
	}
	return nil
}
