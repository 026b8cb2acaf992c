package web

import (
	"testing"

	"namesrv/internal/util/trend"
)

// TestCharts promises that the axes fit the figures, after a minute as well as after an hour.
func TestCharts(t *testing.T) {
	f := newFixture(3)
	busy := trend.Point{From: 30, Queries: 1500, Failures: 2, Clients: 7, Brokers: 3}
	f.peers[0].Trend = trend.Series{Points: []trend.Point{{From: 60, To: 30, Queries: 500}, busy}, Latest: busy}
	f.peers[1].Trend = trend.Series{Points: []trend.Point{{From: 2700}}}
	server := f.serve(t, "")
	for path, want := range map[string][]string{
		"/peers/ns1": {"1 min ago", "<b>1\u202f500</b>", "from 0 to 2\u202f000", `d="M0.0 45.0V45.0H150.0V15.0H300.0"`, "is-bad", "<b>2</b>", "<b>7</b>", "<b>3</b>"},
		"/peers/ns2": {"60 min ago", `d="M75.0 60.0V60.0H300.0"`},
		"/peers/ns3": {"No data yet"},
		"/peers":     {"1 min ago", "60 min ago"},
		"/":          {"1\u202f500 route queries per second"},
	} {
		_, text := load(t, server, path)
		mustContain(t, text, want...)
	}
}
