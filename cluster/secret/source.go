package secret

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/util/files"
	"namesrv/internal/util/reload"
)

// source reads the secret file again for every TLS handshake, so that an operator can change the secret without a
// restart. This costs little: peers connect rarely, and a handshake takes much longer than reading a small file.
type source struct {
	path    string
	log     hclog.Logger
	reading reload.Runner
	inUse   atomic.Pointer[identity]
	problem atomic.Pointer[string] // last logged reason why the secret file cannot be used; nil = the file can be used
}

// TLS returns the TLS configuration of both ends of a connection between peers. Each end shows a certificate for the
// first secret of the file, and accepts only certificates for a secret in the file.
func TLS(path string, log hclog.Logger) (*tls.Config, error) {
	s := &source{path: path, log: log}
	id, err := s.read()
	if err != nil {
		return nil, err
	}
	s.inUse.Store(id)
	if openToAll(path) {
		log.Warn("the secret file is accessible to all users on this machine: restrict it with chmod 600", "file", path)
	}
	return &tls.Config{
		MinVersion:           tls.VersionTLS13,
		CurvePreferences:     []tls.CurveID{tls.X25519MLKEM768, tls.X25519}, // with P-521, each attempt of an attacker would cost milliseconds
		GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return &s.currentIdentity().own, nil },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &s.currentIdentity().own, nil },
		ClientAuth:           tls.RequireAnyClientCert,
		// The standard checks cannot be used, because no authority signs these certificates, and they name no host.
		// Instead, VerifyConnection accepts only the keys that are derived from the secrets.
		InsecureSkipVerify: true,
		VerifyConnection:   func(state tls.ConnectionState) error { return s.currentIdentity().verify(state.PeerCertificates) },
		// Do not resume TLS sessions. A session could have begun with a secret that is no longer in the file.
		SessionTicketsDisabled: true,
	}, nil
}

func (s *source) read() (*identity, error) {
	text, err := readFile(s.path)
	if err != nil {
		return nil, err
	}
	if inUse := s.inUse.Load(); inUse != nil && inUse.text == text {
		return inUse, nil
	}
	id, err := newIdentity(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.path, err)
	}
	return id, nil
}

// currentIdentity returns the keys for the secrets that are now in the secret file. If the file cannot be used, or its
// disk hangs, it returns the same keys as before.
func (s *source) currentIdentity() *identity {
	s.reading.Do(s.reload)
	return s.inUse.Load()
}

func (s *source) reload() {
	before := s.inUse.Load()
	id, err := s.read()
	if errors.Is(err, fs.ErrPermission) && files.HasUnixPermissions {
		err = fmt.Errorf("%w: chown the file to the user that runs the server (UID %d)", err, os.Geteuid())
	}
	if err != nil {
		problem := err.Error()
		if last := s.problem.Swap(&problem); last == nil || *last != problem {
			s.log.Warn("the secret file cannot be used: the previous secrets remain in use", "error", err)
		}
		return
	}
	s.problem.Store(nil)
	if id != before && s.inUse.CompareAndSwap(before, id) {
		s.log.Info("the secret file has changed: new connections between peers use it", "file", s.path, "secrets", len(id.accepted))
	}
}
