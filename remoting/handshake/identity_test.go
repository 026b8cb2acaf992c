package handshake

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"testing"
	"time"
)

// below returns a new authority whose certificate the authority a has signed.
func (a *authority) below(t *testing.T, name string) *authority {
	key := newKey(t)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	return &authority{key: key, cert: sign(t, template, a.cert, &key.PublicKey, a.key)}
}

func TestVerify(t *testing.T) {
	root, forged := newAuthority(t), newAuthority(t)
	upper, forgedUpper := root.below(t, "upper"), forged.below(t, "upper")
	lower := upper.below(t, "lower")
	leaf := lower.below(t, "leaf")
	trusted := x509.NewCertPool()
	trusted.AddCert(root.cert)
	for _, tc := range []struct {
		name  string
		chain []*authority
		valid bool
	}{
		{"two intermediates", []*authority{leaf, lower, upper}, true},
		{"with the root", []*authority{leaf, lower, upper, root}, true},
		{"a missing intermediate", []*authority{leaf, upper}, false},
		{"a forged chain", []*authority{forgedUpper.below(t, "leaf"), forgedUpper, forged}, false},
		{"a forged leaf before a real chain", []*authority{forgedUpper.below(t, "leaf"), upper}, false},
		{"intermediates in another order", []*authority{leaf, upper, lower}, true},
		{"empty", nil, false},
	} {
		var chain []*x509.Certificate
		for _, a := range tc.chain {
			chain = append(chain, a.cert)
		}
		if err := Verify(chain, trusted, x509.ExtKeyUsageClientAuth); (err == nil) != tc.valid {
			t.Errorf("%s: %v", tc.name, err)
		}
	}
}
