package certs

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"

	"namesrv/internal/tlsutil/pemfile"
	"namesrv/internal/util/files"
)

// CAName is the name of the files with the CA's certificate and key. Other certificates cannot have
// this name.
const CAName = "ca"

// clockSkew is how long before its creation a certificate becomes valid, because the clocks of
// machines differ.
const clockSkew = 5 * time.Minute

// Pair contains a certificate, and the paths of the files with the certificate and its private key.
type Pair struct {
	CertFile, KeyFile string
	Cert              *x509.Certificate
	key               *ecdsa.PrivateKey
}

func newPair(dir, name string) Pair {
	return Pair{CertFile: filepath.Join(dir, name+".pem"), KeyFile: filepath.Join(dir, name+"-key.pem")}
}

// NewCA creates a CA certificate and its private key in a directory, which it creates if necessary. Every user can read
// the file with the certificate, which is not secret.
func NewCA(dir, commonName string, days int) (Pair, error) {
	ca := newPair(dir, CAName)
	template, err := newTemplate(commonName, days)
	if err != nil {
		return ca, err
	}
	template.IsCA, template.BasicConstraintsValid, template.MaxPathLenZero = true, true, true
	template.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	if ca.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
		return ca, err
	}
	if err := files.MkdirAll(dir, 0o700); err != nil {
		return ca, err
	}
	return ca, ca.signAndWrite(template, template, ca.key, 0o644)
}

// Request describes a new certificate.
type Request struct {
	Name       string   // common name of the certificate, and name of its files
	Hosts      []string // DNS names and IP addresses for which the certificate is valid
	ClientOnly bool     // whether the certificate is valid only for clients, so that peers cannot use it
	Days       int
}

// New creates a certificate in the directory dir, and signs it with the CA in this directory.
func New(dir string, r Request) (Pair, error) {
	pair := newPair(dir, r.Name)
	ca, err := loadCA(dir)
	if err != nil {
		return pair, err
	}
	template, err := newTemplate(r.Name, r.Days)
	if err != nil {
		return pair, err
	}
	if end := ca.Cert.NotAfter; template.NotAfter.After(end) {
		return pair, fmt.Errorf("the CA %s expires on %s, in less than the requested %d days: lower --days", ca.CertFile,
			end.Format(time.DateOnly), r.Days)
	}
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	if !r.ClientOnly {
		template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	}
	for _, host := range r.Hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
			continue
		}
		template.DNSNames = append(template.DNSNames, host)
	}
	if pair.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
		return pair, err
	}
	return pair, pair.signAndWrite(template, ca.Cert, ca.key, 0o600)
}

func newTemplate(commonName string, days int) (*x509.Certificate, error) {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		return nil, err
	}
	now := time.Now()
	return &x509.Certificate{SerialNumber: serial, Subject: pkix.Name{CommonName: commonName},
		NotBefore: now.Add(-clockSkew), NotAfter: now.AddDate(0, 0, days)}, nil
}

func loadCA(dir string) (Pair, error) {
	ca := newPair(dir, CAName)
	cert, certErr := pemfile.Normal(ca.CertFile)
	key, keyErr := pemfile.Normal(ca.KeyFile)
	loaded, err := tls.X509KeyPair(cert, key)
	err = cmp.Or(certErr, keyErr, err)
	if errors.Is(err, fs.ErrNotExist) {
		return ca, fmt.Errorf("%w; to create a CA, run: namesrv tls ca --dir %s", err, dir)
	}
	if err != nil {
		return ca, fmt.Errorf("%s and %s: %w", ca.CertFile, ca.KeyFile, err)
	}
	var ok bool
	ca.Cert = loaded.Leaf
	if ca.key, ok = loaded.PrivateKey.(*ecdsa.PrivateKey); !ok || !ca.Cert.IsCA {
		return ca, fmt.Errorf("%s is not a CA created by \"namesrv tls ca\"", ca.CertFile)
	}
	return ca, nil
}

// signAndWrite signs a certificate and writes it and its private key to files. The given file mode is that of the
// certificate. Only the owner may read the private key.
func (p *Pair) signAndWrite(template, parent *x509.Certificate, signer *ecdsa.PrivateKey, mode fs.FileMode) error {
	der, err := x509.CreateCertificate(rand.Reader, template, parent, &p.key.PublicKey, signer)
	if err != nil {
		return fmt.Errorf("sign: %w", err)
	}
	if p.Cert, err = x509.ParseCertificate(der); err != nil {
		return err
	}
	key, err := x509.MarshalPKCS8PrivateKey(p.key)
	if err != nil {
		return err
	}
	if _, err := os.Lstat(p.CertFile); err == nil {
		return existsError(p.CertFile)
	}
	if err := writeNew(p.KeyFile, "PRIVATE KEY", key, 0o600); err != nil {
		return err
	}
	if err := writeNew(p.CertFile, "CERTIFICATE", der, mode); err != nil {
		return errors.Join(err, os.Remove(p.KeyFile))
	}
	return nil
}

func existsError(path string) error {
	return fmt.Errorf("%s already exists and will not be overwritten: move it away, or choose another --dir", path)
}

func writeNew(path, kind string, der []byte, mode fs.FileMode) error {
	f, err := files.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if errors.Is(err, fs.ErrExist) {
		return existsError(path)
	}
	if err != nil {
		return err
	}
	err = errors.Join(pem.Encode(f, &pem.Block{Type: kind, Bytes: der}), f.Close())
	if err != nil {
		err = errors.Join(err, os.Remove(path))
	}
	return err
}
