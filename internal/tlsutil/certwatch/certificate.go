package certwatch

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"fmt"
	"slices"
	"time"
)

// Connections for which a certificate is used. They are label values of a metric.
const (
	PeerPort   = "peer"
	ClientPort = "client"
	AdminPort  = "admin"
	Brokers    = "broker" // outgoing connections to brokers
)

// Kinds of certificates. They are label values of a metric.
const (
	Own       = "own"       // this peer's certificate, or one in its chain
	CA        = "ca"        // a trusted CA
	Presented = "presented" // the other end's certificate, or one in its chain
)

// maxListed limits the certificates of one use and kind that are reported.
const maxListed = 16

// Certificate describes a certificate that connections depend on.
type Certificate struct {
	Use, Kind   string
	Subject     string // untrusted text
	Expires     time.Time
	Lifetime    time.Duration
	File        string // "" if Kind is Presented
	From        string // the address that presented it last
	ReloadError string // why newer files were rejected
	IsUnusable  bool   // the TLS configuration that contains it fails validation
	IsReadOnce  bool   // its files are never reloaded
}

// Describe describes the certificates of a file that expire first. It omits one that the file also contains in a
// renewed version with the same key.
func Describe(use, kind, file string, certs []*x509.Certificate) (all []Certificate) {
	for _, c := range certs {
		renews := func(other *x509.Certificate) bool {
			return other.NotAfter.After(c.NotAfter) && bytes.Equal(other.RawSubject, c.RawSubject) &&
				bytes.Equal(other.RawSubjectPublicKeyInfo, c.RawSubjectPublicKeyInfo)
		}
		if !c.IsCA || !slices.ContainsFunc(certs, renews) {
			all = append(all, Certificate{Use: use, Kind: kind, File: file, Subject: subject(c), Expires: c.NotAfter,
				Lifetime: c.NotAfter.Sub(c.NotBefore)})
		}
	}
	return earliest(all)
}

func subject(c *x509.Certificate) string {
	name := c.Subject.String()
	if name == "" {
		name = fmt.Sprint(c.DNSNames, c.URIs)
	}
	return fmt.Sprintf("%.128s", name)
}

func earliest(all []Certificate) []Certificate {
	slices.SortFunc(all, func(a, b Certificate) int {
		return cmp.Or(a.Expires.Compare(b.Expires), cmp.Compare(a.Subject, b.Subject), cmp.Compare(a.From, b.From))
	})
	return all[:min(len(all), maxListed)]
}

// firstToExpire returns the certificate after whose expiry none of the chains is valid.
func firstToExpire(chains [][]*x509.Certificate) *x509.Certificate {
	byExpiry := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	var ends []*x509.Certificate
	for _, chain := range chains {
		ends = append(ends, slices.MinFunc(chain, byExpiry))
	}
	return slices.MaxFunc(ends, byExpiry)
}
