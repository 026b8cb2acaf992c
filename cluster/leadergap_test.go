package cluster

import (
	"testing"
	"time"
)

func TestFormerLeaderKnowsWhenItSteppedDown(t *testing.T) {
	steppedDown := time.Unix(1000, 0)
	before, later := steppedDown.Add(-time.Minute), steppedDown.Add(12*time.Second)
	gaps := withoutLateSigns([]LeaderGap{
		{Observer: "restarted-00000000", Previous: "n1", LastSign: later},
		{Observer: "n1-00000000", Previous: "n1", LastSign: steppedDown},
		{Observer: "partitioned-00000000", Previous: "n1", LastSign: before},
		{Observer: "n4-00000000", Previous: "n5", LastSign: later},
	})
	for i, want := range []time.Time{steppedDown, steppedDown, before, later} {
		if !gaps[i].LastSign.Equal(want) {
			t.Errorf("%s last saw a leader at %v, want %v", gaps[i].Observer, gaps[i].LastSign, want)
		}
	}
}
