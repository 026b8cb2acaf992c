package findings

import (
	"testing"
	"time"

	"namesrv/internal/peerreport"
)

func TestExpiredCertificateDatesFromItsExpiry(t *testing.T) {
	for left, want := range map[time.Duration]time.Duration{time.Hour: time.Hour - expiryWarning, -time.Hour: -time.Hour} {
		c := peerreport.Certificate{Expires: now.Add(left), Lifetime: 365 * 24 * time.Hour}
		found := oldCertificates(&Input{Now: now, Peers: []Peer{{ID: "n1", Responded: true, Certificates: []peerreport.Certificate{c}}}})
		if len(found) != 1 || !found[0].Since.Equal(now.Add(want)) {
			t.Errorf("with %v left: %+v, want one finding since %v", left, found, now.Add(want))
		}
	}
}
