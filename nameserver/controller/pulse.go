package controller

import "time"

// beatTime is longer than the time between two heartbeats, and shorter than stepDownLimit.
const beatTime = 1800 * time.Millisecond

// pulse is the latest uninterrupted series of heartbeats from one process. The zero value contains none.
type pulse struct{ first, last time.Duration }

func (p *pulse) beat(now time.Duration) {
	now = max(now, 1) // 0 means none
	if !p.isBeating(now) {
		p.first = now
	}
	p.last = now
}

func (p *pulse) isBeating(now time.Duration) bool { return p.last > 0 && now-p.last < beatTime }

// isSteady tells a running broker from a starting one, which sends a single heartbeat with each request for a master,
// at least 5 s apart. Counting them would not do, because delayed heartbeats arrive together.
func (p *pulse) isSteady() bool { return p.last-p.first >= beatTime }
