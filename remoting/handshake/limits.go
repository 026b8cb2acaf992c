package handshake

import (
	"crypto/tls"
	"fmt"
	"slices"
	"strings"
)

// Limits restricts the versions and cipher suites of TLS. The zero value allows TLS 1.2 and 1.3 with the suites of Go.
type Limits struct {
	Min, Max uint16
	Suites   []uint16 // for TLS 1.2; Go cannot restrict the suites of TLS 1.3
}

// ParseLimits reads the names of versions, and the Java or OpenSSL names of suites. An empty list restricts nothing. A
// version is off if suites are named and none is for it. Names that are not supported are returned as ignored.
func ParseLimits(protocols, ciphers []string) (l Limits, ignored []string, err error) {
	v12, v13 := len(protocols) == 0, len(protocols) == 0
	for _, name := range protocols {
		switch strings.ToLower(name) {
		case "tlsv1.2":
			v12 = true
		case "tlsv1.3":
			v13 = true
		default:
			ignored = append(ignored, name)
		}
	}
	suites, names13 := tls.CipherSuites(), false
	for _, name := range ciphers {
		switch at := slices.IndexFunc(suites, func(s *tls.CipherSuite) bool { return suiteKey(s.Name) == suiteKey(name) }); {
		case at < 0:
			ignored = append(ignored, name)
		case slices.Contains(suites[at].SupportedVersions, tls.VersionTLS13):
			names13 = true
		default:
			l.Suites = append(l.Suites, suites[at].ID)
		}
	}
	if len(ciphers) > 0 {
		v12, v13 = v12 && l.Suites != nil, v13 && names13
	}
	switch {
	case !v12 && !v13:
		err = fmt.Errorf("the TLS versions %q and cipher suites %q allow neither TLSv1.2 nor TLSv1.3", protocols, ciphers)
	case !v12:
		l.Min = tls.VersionTLS13
	case !v13:
		l.Max = tls.VersionTLS12
	}
	return l, ignored, err
}

var suiteFillers = strings.NewReplacer("TLS", "", "WITH", "", "CBC", "", "POLY1305_SHA256", "POLY1305", "_", "", "-", "")

// suiteKey returns the same text for the Java name and the OpenSSL name of a suite.
func suiteKey(name string) string { return suiteFillers.Replace(strings.ToUpper(name)) }

func (l Limits) apply(cfg *tls.Config) {
	cfg.MinVersion, cfg.MaxVersion, cfg.CipherSuites = max(l.Min, tls.VersionTLS12), l.Max, l.Suites
}
