package server

import (
	"runtime"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"namesrv/remoting"
	"namesrv/remoting/protocol"
	"namesrv/server/config"
)

const metricsNamespace = "namesrv"

// metrics counts the requests and connections of one peer. Each peer has its own Prometheus
// registry, because several peers can run in one process.
type metrics struct {
	registry *prometheus.Registry
	started  time.Time
	byCode   []*requestMetrics // metrics by request code; nil for request codes that are counted together
	others   *requestMetrics
	requests *prometheus.CounterVec
	opened   prometheus.Counter
	ended    map[remoting.EventKind]prometheus.Counter
}

// newMetrics returns metrics that count each of the given request codes separately, and all other
// request codes together. Otherwise, clients could create any number of time series.
func newMetrics(codes []protocol.Code, info prometheus.Collector) *metrics {
	m := &metrics{registry: prometheus.NewRegistry(), started: time.Now(), byCode: make([]*requestMetrics, slices.Max(codes)+1)}
	m.registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), info)
	m.registerRequests(codes)
	m.registerConnections()
	return m
}

func buildInfo(cfg *config.Config) prometheus.Collector {
	info := prometheus.NewGauge(prometheus.GaugeOpts{Namespace: metricsNamespace, Name: "build_info", Help: "Always 1; " +
		"the labels describe the build.",
		ConstLabels: prometheus.Labels{"version": cfg.Version, "commit": cfg.Commit, "go": runtime.Version()}})
	info.Set(1)
	return info
}

func droppedLogLines(cfg *config.Config) prometheus.Collector {
	return prometheus.NewCounterFunc(prometheus.CounterOpts{Namespace: metricsNamespace, Name: "log_lines_dropped_total",
		Help: "Log lines that were lost, because standard error was read too slowly or could not be written."}, func() float64 {
		if cfg.DroppedLogLines == nil {
			return 0
		}
		return float64(cfg.DroppedLogLines())
	})
}

// requestMetrics contains the metrics of one request code. It also contains the counter of successful requests, because a
// route query takes only a few microseconds and finding a counter by its labels is slow in comparison.
type requestMetrics struct {
	code      string
	took      prometheus.Observer
	successes prometheus.Counter
}

func (m *metrics) registerRequests(codes []protocol.Code) {
	m.requests = prometheus.NewCounterVec(prometheus.CounterOpts{Namespace: metricsNamespace, Name: "requests_total",
		Help: "Requests from brokers, clients and tools, by request code and response code."}, []string{"code", "result"})
	took := prometheus.NewHistogramVec(prometheus.HistogramOpts{Namespace: metricsNamespace, Name: "request_seconds",
		Help: "Request processing time, excluding the wait for a worker. Includes earlier requests in the same batch, " +
			"and the commit of any write.",
		Buckets: prometheus.ExponentialBuckets(5e-6, 4, 11)}, []string{"code"})
	m.registry.MustRegister(m.requests, took)
	of := func(code string) *requestMetrics {
		return &requestMetrics{code, took.WithLabelValues(code), m.requests.WithLabelValues(code, "0")} // the counter exists from now on, so that monitoring sees 0 before the first request
	}
	for _, code := range codes {
		m.byCode[code] = of(strconv.Itoa(int(code)))
	}
	m.others = of("other")
}

// countRequest counts one request. The server of the client port calls it as remoting.ServerConfig.OnRequest.
func (m *metrics) countRequest(code, result protocol.Code, took time.Duration) {
	r := m.others
	if code >= 0 && int(code) < len(m.byCode) && m.byCode[code] != nil {
		r = m.byCode[code]
	}
	if result == protocol.Success {
		r.successes.Inc()
	} else {
		m.requests.WithLabelValues(r.code, strconv.Itoa(int(result))).Inc()
	}
	r.took.Observe(took.Seconds())
}

func (m *metrics) registerConnections() {
	m.opened = prometheus.NewCounter(prometheus.CounterOpts{Namespace: metricsNamespace, Name: "connections_opened_total",
		Help: "Connections to the client port that have sent their first bytes, or completed the TLS handshake."})
	ended := prometheus.NewCounterVec(prometheus.CounterOpts{Namespace: metricsNamespace, Name: "connections_ended_total",
		Help: "Closed client connections: closed by the client, abandoned while awaiting a response, errored " +
			"(malformed frame, unread response or network failure), idle (including a first request that timed out), " +
			"stopped at server shutdown, or evicted to make room for others."}, []string{"how"})
	m.registry.MustRegister(m.opened, ended)
	m.ended = make(map[remoting.EventKind]prometheus.Counter)
	for _, kind := range []remoting.EventKind{remoting.Closed, remoting.Abandoned, remoting.Errored, remoting.Idle, remoting.Stopped, remoting.Evicted} {
		m.ended[kind] = ended.WithLabelValues(kind.String())
	}
}

// countEvent counts an opened or ended connection. The server of the client port calls it as
// remoting.ServerConfig.OnEvent.
func (m *metrics) countEvent(kind remoting.EventKind) {
	if kind == remoting.Connected {
		m.opened.Inc()
		return
	}
	m.ended[kind].Inc()
}

// This method adds gauges for the load of the client port and of its worker pools.
func (m *metrics) watch(server *remoting.Server, pools ...*remoting.Pool) {
	gauge := func(name, help string, labels prometheus.Labels, value func() int) {
		m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Namespace: metricsNamespace, Name: name, Help: help, ConstLabels: labels},
			func() float64 { return float64(value()) }))
	}
	gauge("connections", "Open connections to the client port.", nil, server.Conns)
	gauge("wire_memory_bytes", "Memory used by requests and unsent responses on the client port, in bytes.",
		nil, server.MemoryUsed)
	for _, pool := range pools {
		labels := prometheus.Labels{"pool": pool.Name()}
		gauge("pool_busy", "Requests in progress, by worker pool: routes, lists or default.", labels, pool.Busy)
		gauge("pool_queued", "Requests waiting for a worker. Most route queries do not need one.", labels, pool.Queued)
	}
}
