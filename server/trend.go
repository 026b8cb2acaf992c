package server

import (
	"context"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"namesrv/internal/util/trend"
	"namesrv/remoting/protocol"
)

// recordTrend samples the figures for the charts of the web page, until ctx ends.
func (p *runningPeer) recordTrend(ctx context.Context) {
	requests := prometheus.NewRegistry() // gathering all metrics of the peer would cost much more
	requests.MustRegister(p.metrics.requests)
	p.trend.Run(ctx, func() trend.Sample {
		s := countRequests(requests)
		s.Brokers = p.service.Stats().Sessions
		s.Clients = max(p.clients.Conns()-s.Brokers, 0)
		return s
	})
}

// countRequests sums up namesrv_requests_total. Failures are the responses "error" and "busy". The response "no such topic" is
// none, because healthy clients ask for retry topics that do not exist yet.
func countRequests(requests prometheus.Gatherer) (s trend.Sample) {
	families, _ := requests.Gather() // cannot fail for a single vector of counters
	for _, family := range families {
		for _, m := range family.GetMetric() {
			for _, label := range m.GetLabel() {
				number, _ := strconv.Atoi(label.GetValue()) // 0 for the code "other"
				switch name, code := label.GetName(), protocol.Code(number); {
				case name == "code" && code == protocol.GetRouteInfoByTopic:
					s.Queries += uint64(m.GetCounter().GetValue())
				case name == "result" && (code == protocol.SystemError || code == protocol.SystemBusy):
					s.Failures += uint64(m.GetCounter().GetValue())
				}
			}
		}
	}
	return s
}
