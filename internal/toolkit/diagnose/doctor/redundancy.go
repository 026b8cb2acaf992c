package doctor

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"namesrv/internal/toolkit/web"
)

// pagingCollectors returns durations instead of counts: during a rolling restart, some group may be without a master
// all the time, although none is for long.
func (d *Doctor) pagingCollectors() []prometheus.Collector {
	gauge := func(name, help string, measure func(*web.Diagnosis) time.Duration) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "namesrv", Name: name, Help: help}, func() float64 {
			if last := d.last.Load(); last != nil {
				return measure(last).Seconds()
			}
			return 0
		})
	}
	return []prometheus.Collector{
		gauge("masterless_seconds", "Longest time for which doctor has been reporting a broker group without a master, or 0.",
			func(last *web.Diagnosis) time.Duration { return last.Input.Masterless(last.Findings) }),
		gauge("unrouted_seconds", "Longest time since the death of a broker group that leaves a topic without a route, or 0.",
			func(last *web.Diagnosis) time.Duration { return last.Input.Unrouted() }),
	}
}
