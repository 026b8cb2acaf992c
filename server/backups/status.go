package backups

import "time"

// Status describes the scheduled backups of one peer.
type Status struct {
	Enabled     bool
	Dir         string
	Interval    time.Duration
	LastSuccess time.Time // time of the newest backup, even from before a restart; zero if none is known
	LastError   string    // why the last attempt failed or has not finished; empty after a success
	IsOverdue   bool
}

// Scheduler takes backups at an interval. A nil Scheduler stands for disabled backups.
type Scheduler struct{}

// Status returns the current status. It never blocks, and s may be nil.
func (s *Scheduler) Status() Status { return Status{} }
