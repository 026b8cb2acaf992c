package gate

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
)

// Limits for the certificates of the other end. They stay in memory as long as the connection, and each URI in them takes
// 150 bytes, even if it is empty. Trusted chains need the limits, too, because anyone can append certificates to them.
const (
	maxCertificateBytes = 8 << 10
	maxCertificateURIs  = 32
)

// maxChain is how many certificates the other end may send. Checking one signature can take milliseconds.
const maxChain = 6

// checkSize returns an error if the certificates of the other end need too much memory.
func checkSize(chain [][]byte, _ [][]*x509.Certificate) error {
	bytes, uris := 0, 0
	for _, raw := range chain {
		c, err := x509.ParseCertificate(raw)
		if err != nil {
			return err
		}
		bytes, uris = bytes+len(c.Raw), uris+len(c.URIs)
	}
	if bytes > maxCertificateBytes || uris > maxCertificateURIs {
		return fmt.Errorf("the certificates of the other end have more than %d bytes or %d URIs", maxCertificateBytes, maxCertificateURIs)
	}
	return nil
}

// Verify returns an error if a certificate chain is not valid for the given usage. The chain begins with the certificate of
// the other end, and each further one belongs to the issuer of the one before. Verify does not check host names, because
// brokers are known by their IP addresses. If no trusted certificates are given, those of the operating system are used.
//
// Verify works from the trusted certificates downwards. Package crypto/tls would search upwards through all certificates
// of the other end. A dozen forged ones make this take a third of a second, and a few such handshakes stall a peer.
func Verify(chain []*x509.Certificate, trusted *x509.CertPool, usage x509.ExtKeyUsage) error {
	if len(chain) == 0 || len(chain) > maxChain {
		return fmt.Errorf("the other end has sent %d certificates, and must send 1 to %d", len(chain), maxChain)
	}
	options := x509.VerifyOptions{Roots: trusted, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{usage}}
	for _, issuer := range slices.Backward(chain[1:]) {
		if _, err := issuer.Verify(options); err == nil {
			options.Intermediates.AddCert(issuer)
		}
	}
	if _, err := chain[0].Verify(options); err != nil {
		return &tls.CertificateVerificationError{UnverifiedCertificates: chain, Err: err}
	}
	return nil
}
