package liveness

import "time"

// trackGoneTime updates goneTime after an event. Unlike goneAt, it survives the new probes after a quorum loss.
func (s *session) trackGoneTime(ev brokerEvent) {
	switch {
	case ev == signOfLife || ev == foundAlive || ev == foundElsewhere:
		s.goneTime = time.Time{}
	case s.state.isGone() && s.goneTime.IsZero():
		s.goneTime = time.Now()
	}
}

func (s *session) goneAgoMillis() uint64 {
	if s.goneTime.IsZero() {
		return 0
	}
	return uint64(max(time.Since(s.goneTime).Milliseconds(), 1))
}

// earlierDeath returns when a broker would have been removed if the cluster had had a leader. The result is zero if that
// is unknown, or within the term of this leader.
func (d *Deadlines) earlierDeath(e *brokerDeadline) time.Time {
	var ago time.Duration
	switch seen := e.last; {
	case d.isolated: // the journal has its own times
	case seen.GoneAgo > 0 && seen.GoneAgo <= seen.Ago: // no peer has heard from it since
		ago = seen.GoneAgo
	case seen.Watched && seen.Ago > e.timeout:
		ago = seen.Ago - e.timeout
	}
	if died := time.Now().Add(-ago); died.Before(d.created) {
		return died
	}
	return time.Time{}
}
