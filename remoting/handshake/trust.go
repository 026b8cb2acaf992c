package handshake

import (
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"

	"namesrv/internal/tlsutil/pemfile"
)

// LoadTrusted is like ReadTrusted, for the authorities that sign for servers.
func LoadTrusted(file string) (*x509.CertPool, error) {
	pool, _, err := ReadTrusted(file, x509.ExtKeyUsageServerAuth)
	return pool, err
}

// ReadTrusted reads the certificates of trusted authorities from a file. If the name of the file is empty, it returns
// nil. For the packages crypto/tls and crypto/x509, nil means the authorities that the operating system trusts.
//
// It leaves out certificates that OpenSSL has marked as not trusted for one of the usages, and those that Java reads and
// Go does not, such as old ones with a negative serial number. It returns the reasons as skipped.
func ReadTrusted(file string, usages ...x509.ExtKeyUsage) (pool *x509.CertPool, skipped []error, err error) {
	certs, skipped, err := readAuthorities(file, usages...)
	if len(certs) == 0 {
		return nil, nil, err
	}
	pool = x509.NewCertPool()
	for _, cert := range certs {
		pool.AddCert(cert)
	}
	return pool, skipped, nil
}

func readAuthorities(file string, usages ...x509.ExtKeyUsage) (certs []*x509.Certificate, skipped []error, err error) {
	if file == "" {
		return nil, nil, nil
	}
	blocks, err := pemfile.Read(file)
	if err != nil {
		return nil, nil, err
	}
	for i, block := range blocks {
		der, uses := pemfile.Certificate(block)
		if der == nil {
			continue
		}
		if _, err := asn1.Unmarshal(der, new(asn1.RawValue)); err != nil {
			return nil, nil, fmt.Errorf("%s: PEM block %d is damaged: %w", file, i+1, err)
		}
		cert, err := x509.ParseCertificate(der)
		if err == nil {
			err = checkUses(uses, usages)
		}
		if err != nil {
			skipped = append(skipped, fmt.Errorf("%s: PEM block %d: %w", file, i+1, err))
			continue
		}
		certs = append(certs, cert)
	}
	if len(certs) == 0 {
		return nil, nil, errors.Join(fmt.Errorf("%s: no certificate in PEM format", file), errors.Join(skipped...))
	}
	return certs, skipped, nil
}

var (
	oidAnyUsage = asn1.ObjectIdentifier{2, 5, 29, 37, 0}
	oidOfUsage  = map[x509.ExtKeyUsage]asn1.ObjectIdentifier{
		x509.ExtKeyUsageServerAuth: {1, 3, 6, 1, 5, 5, 7, 3, 1},
		x509.ExtKeyUsageClientAuth: {1, 3, 6, 1, 5, 5, 7, 3, 2},
	}
)

// checkUses returns an error if the marks of "openssl x509 -addtrust" and "-addreject" rule out one of the usages.
func checkUses(der []byte, usages []x509.ExtKeyUsage) error {
	if len(der) == 0 {
		return nil
	}
	var marks struct {
		Trust  []asn1.ObjectIdentifier `asn1:"optional"`
		Reject []asn1.ObjectIdentifier `asn1:"optional,tag:0"`
	}
	if _, err := asn1.Unmarshal(der, &marks); err != nil {
		return fmt.Errorf("invalid trust settings: %w", err)
	}
	for _, usage := range usages {
		covers := func(oid asn1.ObjectIdentifier) bool { return oid.Equal(oidAnyUsage) || oid.Equal(oidOfUsage[usage]) }
		if slices.ContainsFunc(marks.Reject, covers) || len(marks.Trust) > 0 && !slices.ContainsFunc(marks.Trust, covers) {
			return errors.New("it is marked as not trusted for this use")
		}
	}
	return nil
}
