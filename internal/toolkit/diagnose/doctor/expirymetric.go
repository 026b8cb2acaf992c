package doctor

import (
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"namesrv/internal/tlsutil/certwatch"
)

var expiryMetric = prometheus.NewDesc("namesrv_certificate_expiry_timestamp_seconds",
	"Earliest certificate expiry as a Unix timestamp, by use (peer, client, admin, broker) and kind (own, ca, "+
		"presented). Without a peer certificate, peer/own is +Inf.", []string{"use", "kind"}, nil)

var renewByMetric = prometheus.NewDesc("namesrv_certificate_renew_by_timestamp_seconds",
	"Earliest time at which a certificate has at most 3 days and 10% of its lifetime left.", []string{"use", "kind"}, nil)

// expiryCollector exports no subjects, so that clients cannot add series.
type expiryCollector struct {
	doctor *Doctor
	metric *prometheus.Desc
	margin time.Duration // subtracted from each expiry, but capped at a tenth of the certificate's lifetime
}

// Describe implements prometheus.Collector.
func (e expiryCollector) Describe(out chan<- *prometheus.Desc) { out <- e.metric }

// Collect implements prometheus.Collector.
func (e expiryCollector) Collect(out chan<- prometheus.Metric) {
	select {
	case <-e.doctor.opened:
	default:
		return
	}
	// One series always exists, so that a peer without certificates differs from one without this metric.
	first := map[[2]string]float64{{certwatch.PeerPort, certwatch.Own}: math.Inf(1)}
	for _, c := range e.doctor.peer.Config.Certificates.List() {
		margin := min(e.margin, max(c.Lifetime/10, 0))
		labels, at := [2]string{c.Use, c.Kind}, float64(c.Expires.Add(-margin).Unix())
		if known, ok := first[labels]; !ok || at < known {
			first[labels] = at
		}
	}
	for labels, at := range first {
		out <- prometheus.MustNewConstMetric(e.metric, prometheus.GaugeValue, at, labels[:]...)
	}
}
