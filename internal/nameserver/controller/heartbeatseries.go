package controller

import (
	"context"
	"time"

	"namesrv/fsm/masters"
	"namesrv/internal/util/wait"
)

// This file tells what a broker's latest heartbeats show, long before its timeout.

const (
	// beatTime is longer than the time between two heartbeats, and shorter than stepDownLimit.
	beatTime = 1800 * time.Millisecond

	heartbeatWait = 300 * time.Millisecond // timeout of awaitHeartbeat
	heartbeatPoll = 5 * time.Millisecond
)

// heartbeatSeries is the latest uninterrupted series of heartbeats from one process. The zero value contains none.
type heartbeatSeries struct{ first, last time.Duration }

func (s *heartbeatSeries) beat(now time.Duration) {
	now = max(now, 1) // 0 means none
	if !s.isBeating(now) {
		s.first = now
	}
	s.last = now
}

func (s *heartbeatSeries) isBeating(now time.Duration) bool {
	return s.last > 0 && now-s.last < beatTime
}

// isSteady tells a running broker from a starting one, which sends a single heartbeat with each request for a master,
// at least 5 s apart. Counting them would not do, because delayed heartbeats arrive together.
func (s *heartbeatSeries) isSteady() bool { return s.last-s.first >= beatTime }

// hasJustResumed reports whether heartbeats that seem recent may be from before a pause of this peer, or have waited in
// its sockets. Their sender can have restarted since.
func (h *Heartbeats) hasJustResumed() bool {
	pause, ago := h.clock.LastPause()
	return pause > 0 && ago < 2*beatTime
}

// awaitHeartbeat waits briefly until a broker has sent a recent heartbeat. A starting broker sends it on another thread
// than its request for a master, and only the heartbeat says where its log ends. It may reach only a read replica.
func (h *Heartbeats) awaitHeartbeat(ctx context.Context, record *masters.Record, id int64, hasReplicas bool) {
	limit := heartbeatWait
	if hasReplicas {
		limit = reportDelay
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for !h.of(record)[id].Beating && wait.Sleep(ctx, heartbeatPoll) {
	}
}
