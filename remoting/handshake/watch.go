package handshake

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/tlsutil/certwatch"
)

// Files describes a TLS configuration that is rebuilt when its files change.
type Files struct {
	Identity  Identity
	TrustFile string // may be empty
	Build     func() (*tls.Config, error)
	// Checks validate changed files, in addition to the certificate's validity period. The files are rejected if they
	// fail a check that the configuration in use passes.
	Checks    []func(*tls.Config) error
	Use       string               // see certwatch.Certificate
	Inventory *certwatch.Inventory // lists the certificates in use; may be nil
	Logger    hclog.Logger
}

// Watch builds the configuration, and returns a function that returns its latest valid version. The error is that of
// Build.
func (f Files) Watch() (current func() *tls.Config, err error) {
	s := f.source()
	return s.config, s.load()
}

func (f Files) source() *tlsSource {
	s := &tlsSource{files: f.Identity.files(f.TrustFile), build: f.Build, log: f.Logger, describe: f.describe,
		checks: append(slices.Clone(f.Checks), checkValidity)}
	if slices.ContainsFunc(s.files, isPipe) {
		s.files = nil
	}
	f.Inventory.Watch(s.certificates)
	return s
}

// isPipe reports whether a file can be read only once.
func isPipe(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Mode()&os.ModeNamedPipe != 0
}

func (f Files) describe(cfg *tls.Config) []certwatch.Certificate {
	usage := x509.ExtKeyUsageClientAuth
	if f.Use == certwatch.Brokers {
		usage = x509.ExtKeyUsageServerAuth
	}
	var trusted []*x509.Certificate
	if !isPipe(f.TrustFile) {
		trusted, _, _ = readAuthorities(f.TrustFile, usage) // Build has reported any error
	}
	return slices.Concat(certwatch.Describe(f.Use, certwatch.Own, f.Identity.CertFile, OwnChain(cfg)),
		certwatch.Describe(f.Use, certwatch.CA, f.TrustFile, trusted))
}

// certificates returns the certificates in use. It checks the files first, because an idle port never does.
func (s *tlsSource) certificates() []certwatch.Certificate {
	cfg := s.config()
	if cfg == nil {
		return nil
	}
	isUnusable := slices.ContainsFunc(s.checks, func(check func(*tls.Config) error) bool { return check(cfg) != nil })
	failure, _ := s.failure.Load().(string)
	all := slices.Clone(*s.loaded.Load())
	for i := range all {
		all[i].ReloadError, all[i].IsUnusable, all[i].IsReadOnce = failure, isUnusable, len(s.files) == 0
	}
	return all
}

// OwnChain returns the certificates that cfg presents, beginning with the leaf.
func OwnChain(cfg *tls.Config) (chain []*x509.Certificate) {
	for _, pair := range cfg.Certificates {
		for _, der := range pair.Certificate {
			if cert, err := x509.ParseCertificate(der); err == nil {
				chain = append(chain, cert)
			}
		}
	}
	return chain
}

func checkValidity(cfg *tls.Config) error {
	chain, now := OwnChain(cfg), time.Now()
	if len(chain) > 0 && (now.Before(chain[0].NotBefore) || now.After(chain[0].NotAfter)) {
		return fmt.Errorf("the certificate is valid only from %s to %s",
			chain[0].NotBefore.Format(time.RFC3339), chain[0].NotAfter.Format(time.RFC3339))
	}
	return nil
}

// presented returns the part of verified chains that must be tracked per connection. Roots from a trust file are
// tracked with that file, but those of the operating system are not.
func presented(chains [][]*x509.Certificate, trusted *x509.CertPool) [][]*x509.Certificate {
	if trusted == nil {
		return chains
	}
	var cut [][]*x509.Certificate
	for _, chain := range chains {
		cut = append(cut, chain[:max(1, len(chain)-1)])
	}
	return cut
}
