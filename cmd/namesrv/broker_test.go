package main

import (
	"testing"
	"time"

	"namesrv/admin/api"
)

// TestSafeToStop promises that "broker drain --wait" waits until all known clients have asked for new routes. If a peer
// possibly does not know all its clients, for example after a restart, the command also waits for api.PollInterval.
func TestSafeToStop(t *testing.T) {
	restarted, now := []string{"n2"}, time.Now()
	steps := []struct {
		after time.Duration
		w     api.Writers
		want  bool
	}{
		{0, api.Writers{Writers: 1}, false},
		{0, api.Writers{}, true},
		{0, api.Writers{Unsure: restarted}, false},
		{api.PollInterval - 1, api.Writers{Unsure: restarted}, false},
		{1, api.Writers{Unsure: restarted}, true},
		{0, api.Writers{Unsure: restarted, Writers: 1}, false},
		{0, api.Writers{Unsure: []string{"n3"}}, false},
		{0, api.Writers{}, true},
	}
	var watch drainWatch
	for i, step := range steps {
		now = now.Add(step.after)
		if got := watch.isSafe(step.w, now); got != step.want {
			t.Errorf("step %d: %v, want %v", i, got, step.want)
		}
	}
}
