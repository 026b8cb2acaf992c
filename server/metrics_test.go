package server

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"namesrv/remoting"
	"namesrv/remoting/protocol"
	"namesrv/server/config"
)

// metricValues returns the values of all Prometheus metrics that are not zero, by name and labels. The
// value of a histogram is the number of its observations.
func metricValues(t *testing.T, m *metrics) map[string]float64 {
	t.Helper()
	families, err := m.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	values := make(map[string]float64)
	for _, family := range families {
		for _, sample := range family.Metric {
			name := family.GetName()
			for _, label := range sample.Label {
				name += " " + label.GetValue()
			}
			if v := sample.GetCounter().GetValue() + float64(sample.GetHistogram().GetSampleCount()); v != 0 && name[:8] == "namesrv_" {
				values[name] = v
			}
		}
	}
	return values
}

func TestMetricsCountRequestsAndConnections(t *testing.T) {
	m, other := newMetrics([]protocol.Code{protocol.GetRouteInfoByTopic, protocol.PutKVConfig}, buildInfo(&config.Config{})), newMetrics([]protocol.Code{protocol.PutKVConfig}, buildInfo(&config.Config{}))
	for _, r := range []struct{ code, result protocol.Code }{
		{protocol.GetRouteInfoByTopic, protocol.Success},
		{protocol.GetRouteInfoByTopic, protocol.Success},
		{protocol.GetRouteInfoByTopic, protocol.TopicNotExist},
		{protocol.GetRouteInfoByTopic, protocol.TopicNotExist},
		{protocol.PutKVConfig, protocol.GoAway},
		{protocol.PutKVConfig, -7},
		{4711, protocol.RequestCodeNotSupported},
		{101, protocol.RequestCodeNotSupported},
		{-1, protocol.RequestCodeNotSupported},
	} {
		m.countRequest(r.code, r.result, time.Millisecond)
	}
	for _, kind := range []remoting.EventKind{remoting.Connected, remoting.Connected, remoting.Closed, remoting.Idle} {
		m.countEvent(kind)
	}
	want := map[string]float64{
		"namesrv_requests_total 105 0": 2, "namesrv_requests_total 105 17": 2, "namesrv_request_seconds 105": 4,
		"namesrv_requests_total 100 1500": 1, "namesrv_requests_total 100 -7": 1, "namesrv_request_seconds 100": 2,
		"namesrv_requests_total other 3": 3, "namesrv_request_seconds other": 3,
		"namesrv_connections_opened_total": 2, "namesrv_connections_ended_total closed": 1, "namesrv_connections_ended_total idle": 1,
	}
	if diff := cmp.Diff(want, metricValues(t, m)); diff != "" {
		t.Error(diff)
	}
	if got := metricValues(t, other); len(got) != 0 {
		t.Errorf("metrics of another peer: %v", got)
	}
}

// TestCountingARequestAllocatesNothing promises that counting a request allocates no memory,
// because that would slow down route queries.
func TestCountingARequestAllocatesNothing(t *testing.T) {
	m := newMetrics([]protocol.Code{protocol.GetRouteInfoByTopic}, buildInfo(&config.Config{}))
	m.countRequest(protocol.GetRouteInfoByTopic, protocol.TopicNotExist, time.Microsecond)
	for _, result := range []protocol.Code{protocol.Success, protocol.TopicNotExist} {
		if n := testing.AllocsPerRun(100, func() { m.countRequest(protocol.GetRouteInfoByTopic, result, time.Microsecond) }); n != 0 {
			t.Errorf("result %v: %v allocations", result, n)
		}
	}
}

func BenchmarkCountRequest(b *testing.B) {
	m := newMetrics([]protocol.Code{protocol.GetRouteInfoByTopic, protocol.BrokerHeartbeat}, buildInfo(&config.Config{}))
	for _, result := range []protocol.Code{protocol.Success, protocol.TopicNotExist} {
		b.Run(result.String(), func(b *testing.B) {
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					m.countRequest(protocol.GetRouteInfoByTopic, result, 4*time.Microsecond)
				}
			})
		})
	}
}

func TestFiguresForTheCharts(t *testing.T) {
	m := newMetrics([]protocol.Code{protocol.GetRouteInfoByTopic}, buildInfo(new(config.Config)))
	for _, result := range []protocol.Code{protocol.Success, protocol.TopicNotExist, protocol.SystemBusy} {
		m.countRequest(protocol.GetRouteInfoByTopic, result, 0)
	}
	m.countRequest(9999, protocol.SystemError, 0)
	requests := prometheus.NewRegistry()
	requests.MustRegister(m.requests)
	if got := countRequests(requests); got.Queries != 3 || got.Failures != 2 {
		t.Errorf("got %+v, want 3 queries and 2 failures", got)
	}
}
