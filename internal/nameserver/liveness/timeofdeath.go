package liveness

import "time"

// trackGoneTime updates goneTime after an event. Unlike goneAt, it survives the new probes after a quorum loss.
func (e *session) trackGoneTime(ev brokerEvent) {
	switch {
	case ev == signOfLife || ev == foundAlive || ev == foundElsewhere:
		e.goneTime = time.Time{}
	case e.state.isGone() && e.goneTime.IsZero():
		e.goneTime = time.Now()
	}
}

func (e *session) goneAgoMillis() uint64 {
	if e.goneTime.IsZero() {
		return 0
	}
	return uint64(max(time.Since(e.goneTime).Milliseconds(), 1))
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
