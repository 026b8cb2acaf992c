package liveness

import (
	"slices"
	"time"
)

const (
	overdueAfter = 3 * time.Second // how late a request may be
	shortestGap  = time.Second     // requests that follow each other more closely count as one
)

// intervalEstimator estimates a broker's registration interval from the times of its requests.
type intervalEstimator struct {
	first, last  time.Duration    // times of the first and the last request that count; 0 before the first one
	gaps         [4]time.Duration // times between the last requests, the newest first
	wasReconnect bool             // the broker had no connection before its last request
}

// add notes a request. The gap before a reconnect may be an outage, so it counts only if the broker keeps reconnecting.
func (e *intervalEstimator) add(now time.Duration, isReconnect bool) {
	switch {
	case e.first == 0:
		e.first, e.last, e.wasReconnect = now, now, isReconnect
	case now-e.last >= shortestGap:
		if !isReconnect || e.wasReconnect {
			copy(e.gaps[1:], e.gaps[:])
			e.gaps[0] = now - e.last
		}
		e.last, e.wasReconnect = now, isReconnect
	}
}

// maxSilence returns the silence after which the broker is overdue, which is at least earliest. The result is 0 until
// the broker has sent requests for that long: a program that has registered only once has no interval.
func (e *intervalEstimator) maxSilence(earliest time.Duration) time.Duration {
	if e.last-e.first < earliest {
		return 0
	}
	return max(earliest, slices.Max(e.gaps[:])+overdueAfter)
}
