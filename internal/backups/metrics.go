package backups

import "github.com/prometheus/client_golang/prometheus"

// Collectors returns the backup metrics. If s is nil, their values are 0.
func (s *Scheduler) Collectors() []prometheus.Collector {
	return []prometheus.Collector{
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "namesrv_backup_last_success_timestamp_seconds",
			Help: "Unix time of this cluster's newest backup in --backup-dir, or 0 if there is none.",
		}, func() float64 { return float64(max(0, s.Status().LastSuccess.Unix())) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "namesrv_backup_overdue",
			Help: "1 if a scheduled backup is overdue, otherwise 0.",
		}, func() float64 {
			if s.Status().IsOverdue {
				return 1
			}
			return 0
		}),
	}
}
