package certwatch

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"strconv"
	"testing"
	"time"
)

func chain(name string, years ...int) [][]*x509.Certificate {
	var certs []*x509.Certificate
	for _, year := range years {
		end := time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)
		certs = append(certs, &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotAfter: end})
	}
	return [][]*x509.Certificate{certs}
}

func wantFirst(t *testing.T, v *Inventory, year int) {
	t.Helper()
	if got := v.List(); got[0].Expires.Year() != year {
		t.Errorf("got %+v, want the first to expire in %d", got, year)
	}
}

func TestSharedCertificateIsListedUntilAllHaveReplacedIt(t *testing.T) {
	v := new(Inventory)
	closeA, closeB := v.SawClient("a", chain("client", 2030)), v.SawClient("b", chain("client", 2030))
	closeA()
	closeA()
	v.SawClient("c", chain("client", 2031))
	wantFirst(t, v, 2030)
	closeB()
	wantFirst(t, v, 2031)
}

func TestBrokerCertificateExpiresWithItsChain(t *testing.T) {
	v := new(Inventory)
	v.SawBroker("a:1", chain("broker", 2035, 2030))
	v.SawBroker("b:1", chain("broker", 2036))
	wantFirst(t, v, 2030)
	v.SawBroker("a:1", chain("broker", 2035, 2040))
	wantFirst(t, v, 2035)
}

func TestCertificatesAreBounded(t *testing.T) {
	v := new(Inventory)
	for i := range 1000 {
		v.SawClient("a", chain(strconv.Itoa(i), 4000-i))
	}
	wantFirst(t, v, 3001)
	if len(v.clients) != maxSightings || len(v.List()) != maxListed {
		t.Errorf("%d stored, %d listed", len(v.clients), len(v.List()))
	}
}
