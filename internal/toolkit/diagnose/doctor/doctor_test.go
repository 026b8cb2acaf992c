package doctor

import (
	"context"
	"errors"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"namesrv/internal/peerreport"
	"namesrv/internal/tlsutil/certwatch"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/toolkit/web"
	"namesrv/server/config"
)

// withCertificates returns an open doctor whose peer consists of nothing but certificates.
func withCertificates(certificates ...certwatch.Certificate) *Doctor {
	d, inventory := New(), new(certwatch.Inventory)
	inventory.Watch(func() []certwatch.Certificate { return certificates })
	d.Open(Peer{Config: &config.Config{Certificates: inventory}})
	return d
}

// gauges returns the values of one of the doctor's metrics, by their label values.
func gauges(t *testing.T, d *Doctor, name string) map[string]float64 {
	t.Helper()
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(d.Collectors()...)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	values := make(map[string]float64)
	for _, family := range families {
		if family.GetName() != name {
			continue
		}
		for _, metric := range family.GetMetric() {
			labels := ""
			for _, label := range metric.GetLabel() {
				labels += "/" + label.GetValue()
			}
			values[labels[1:]] = metric.GetGauge().GetValue()
		}
	}
	return values
}

const expiryName = "namesrv_certificate_expiry_timestamp_seconds"

func TestStartingPeerReportsNothing(t *testing.T) {
	d := New()
	if _, err := d.OwnReport(); !errors.Is(err, errStarting) {
		t.Errorf("condition: %v, want %v", err, errStarting)
	}
	if _, err := d.OwnAccess(); !errors.Is(err, errStarting) {
		t.Errorf("access: %v, want %v", err, errStarting)
	}
	if got := gauges(t, d, expiryName); len(got) > 0 {
		t.Errorf("expiry metrics: %v", got)
	}
}

func TestLatestRequestsACheckOnlyIfStale(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := New()
		if d.Latest(time.Minute) != nil || len(d.wanted) != 1 {
			t.Fatal("before the first check: want no result, and a request for a check")
		}
		<-d.wanted
		last := &web.Diagnosis{Began: time.Now().Add(-time.Second)}
		d.last.Store(last)
		if d.Latest(time.Minute) != last || len(d.wanted) != 0 {
			t.Error("recent result: want it returned without another check")
		}
		for range 2 { // the second call finds a request pending, and must not block
			if d.Latest(time.Millisecond) != last || len(d.wanted) != 1 {
				t.Error("stale result: want it returned, and one request for a check")
			}
		}
	})
}

// TestWaitingCallsShareTheNextCheck plays the running check itself. The doctor has no peer, so it cannot run another.
func TestWaitingCallsShareTheNextCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const callers = 3
		d, results := New(), make(chan []findings.Finding, callers)
		d.turn <- struct{}{}
		for range callers {
			go func() {
				found, _ := d.Check(t.Context())
				results <- found
			}()
		}
		impatient, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := d.Check(impatient); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a caller whose context has ended: %v", err)
		}
		d.last.Store(&web.Diagnosis{Began: time.Now(), Findings: []findings.Finding{{Rule: "disk-full"}}})
		<-d.turn
		for range callers {
			if found := <-results; len(found) != 1 {
				t.Errorf("got %+v, want the finding of the shared check", found)
			}
		}
	})
}

func TestFindingsMetricHasASeriesForEveryRule(t *testing.T) {
	d, want := New(), make(map[string]float64)
	for _, rule := range findings.Rules() {
		want[rule.Name] = 0
	}
	if diff := cmp.Diff(want, gauges(t, d, "namesrv_findings")); diff != "" {
		t.Errorf("before the first check (-want +got):\n%s", diff)
	}
	d.last.Store(&web.Diagnosis{Findings: []findings.Finding{{Rule: "no-master"}, {Rule: "alone"}, {Rule: "no-master"}}})
	want["no-master"], want["alone"] = 2, 1
	if diff := cmp.Diff(want, gauges(t, d, "namesrv_findings")); diff != "" {
		t.Errorf("after a check (-want +got):\n%s", diff)
	}
}

func TestExpiryMetricReportsTheEarliestCertificate(t *testing.T) {
	ca := func(expires int64) certwatch.Certificate {
		return certwatch.Certificate{Use: certwatch.ClientPort, Kind: certwatch.CA, Expires: time.Unix(expires, 0)}
	}
	want := map[string]float64{"ca/client": 100, "own/peer": math.Inf(1)}
	if diff := cmp.Diff(want, gauges(t, withCertificates(ca(200), ca(100), ca(300)), expiryName)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestRenewByMetricDependsOnEachLifetime(t *testing.T) {
	const day = 86400
	certificate := func(use string, expires int64, lifetime time.Duration) certwatch.Certificate {
		return certwatch.Certificate{Use: use, Kind: certwatch.Own, Expires: time.Unix(expires*day, 0),
			Lifetime: lifetime * day * time.Second}
	}
	d := withCertificates(certificate(certwatch.PeerPort, 100, 10),
		certificate(certwatch.ClientPort, 100, 10), certificate(certwatch.ClientPort, 101, 365))
	want := map[string]float64{"own/peer": 99 * day, "own/client": 98 * day}
	if diff := cmp.Diff(want, gauges(t, d, "namesrv_certificate_renew_by_timestamp_seconds")); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestCertificates(t *testing.T) {
	past, future := time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	const credential = systemdCredentials + "ca.pem"
	loaded, presented := withCertificates(
		certwatch.Certificate{Use: certwatch.ClientPort, Kind: certwatch.Own, File: "shared.pem", Expires: past},
		certwatch.Certificate{Use: certwatch.PeerPort, Kind: certwatch.Own, File: "shared.pem", Expires: past,
			IsUnusable: true},
		certwatch.Certificate{Use: certwatch.AdminPort, Kind: certwatch.Own, File: "shared.pem", Expires: past},
		certwatch.Certificate{Use: certwatch.PeerPort, Kind: certwatch.CA, File: credential, Expires: future,
			IsUnusable: true},
		certwatch.Certificate{Use: certwatch.Brokers, Kind: certwatch.Presented, From: "b:1", Expires: future},
	).certificates()
	want := []peerreport.Certificate{
		{File: "shared.pem", Expires: past, BlocksPeers: true}, // listed once, with its effect on the peer port
		{File: credential, Expires: future, IsCA: true, Restart: true},
	}
	if diff := cmp.Diff(want, loaded); diff != "" {
		t.Errorf("loaded (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]peerreport.Certificate{{From: "b:1", Expires: future, IsBroker: true}}, presented); diff != "" {
		t.Errorf("presented (-want +got):\n%s", diff)
	}
}
