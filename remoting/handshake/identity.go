package handshake

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"

	"namesrv/internal/tlsutil/pemfile"
)

// Errors of certificate and key files.
var (
	ErrNoFile      = errors.New("a certificate file and a key file are both needed")
	ErrNoKey       = errors.New("no private key in PEM format")
	ErrKeyPassword = errors.New("cannot decrypt the private key: the password is wrong or missing")
)

// Identity is a certificate with its private key.
type Identity struct {
	CertFile    string // path of the certificate in PEM format, followed by the certificates of its authorities
	KeyFile     string // path of the private key in PEM format: PKCS#8, PKCS#1 or SEC 1; PKCS#8 can be encrypted
	KeyPassword string // password of an encrypted key
}

// files returns the paths of the certificate file, the key file and the given file of trusted certificates. It leaves
// out empty paths.
func (id Identity) files(trust string) []string {
	return slices.DeleteFunc([]string{id.CertFile, id.KeyFile, trust}, func(file string) bool { return file == "" })
}

// Load reads the certificate and its key. It returns an error if they do not belong together.
func (id Identity) Load() (tls.Certificate, error) {
	if id.CertFile == "" || id.KeyFile == "" {
		return tls.Certificate{}, ErrNoFile
	}
	chain, err := pemfile.Normal(id.CertFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	text, err := pemfile.Normal(id.KeyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := parseKey(text, id.KeyPassword)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("%s: %w", id.KeyFile, err)
	}
	pair, err := tls.X509KeyPair(chain, key)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("%s with the key in %s: %w", id.CertFile, id.KeyFile, err)
	}
	return pair, nil
}

// Verify returns an error if a certificate chain is not valid for the given usage. The chain begins with the certificate of
// the other end. Verify does not check host names, because brokers are known by their IP addresses. If no trusted
// certificates are given, those of the operating system are used.
func Verify(chain []*x509.Certificate, trusted *x509.CertPool, usage x509.ExtKeyUsage) error {
	_, err := verifiedChains(chain, trusted, usage)
	return err
}

func verifiedChains(
	chain []*x509.Certificate, trusted *x509.CertPool, usage x509.ExtKeyUsage,
) ([][]*x509.Certificate, error) {
	if len(chain) == 0 {
		return nil, errors.New("the other end has sent no certificate")
	}
	options := x509.VerifyOptions{Roots: trusted, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{usage}}
	for _, issuer := range chain[1:] {
		options.Intermediates.AddCert(issuer)
	}
	chains, err := chain[0].Verify(options)
	if err != nil {
		return nil, &tls.CertificateVerificationError{UnverifiedCertificates: chain, Err: err}
	}
	return chains, nil
}

// parseKey finds the first private key in a PEM file. It decrypts the key if necessary, and returns it in PEM format.
func parseKey(text []byte, password string) ([]byte, error) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		switch block.Type {
		case "PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY":
			if block.Headers["DEK-Info"] != "" {
				return nil, errors.New(`the key uses legacy OpenSSL encryption: convert it with "openssl pkcs8 -topk8"`)
			}
			return pem.EncodeToMemory(block), nil
		case "ENCRYPTED PRIVATE KEY":
			der, err := decryptKey(block.Bytes, password)
			return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), err
		}
	}
	return nil, ErrNoKey
}
