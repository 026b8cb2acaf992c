package findings

import (
	"testing"
	"time"

	"namesrv/internal/peerreport"
)

func TestOldCertificates(t *testing.T) {
	const day = 24 * time.Hour
	certificate := func(left, lifetime time.Duration) Input {
		p := peers("n1")
		p[0].Certificates = []peerreport.Certificate{{File: "/c.pem", Expires: now.Add(left), Lifetime: lifetime, Restart: true}}
		return Input{Peers: p}
	}
	testRule(t, oldCertificates, []ruleTest{
		{"31 days left", certificate(31*day, 365*day), nil},
		{"29 days left", certificate(29*day, 365*day), []string{"A certificate of peer n1 expires on 30 March 2026"}},
		{"new, for three days", certificate(3*day, 3*day), nil},
		{"a third left", certificate(day, 3*day), nil},
		{"a fifth left", certificate(day, 5*day), []string{"A certificate of peer n1 expires on 2 March 2026"}},
	})
}
