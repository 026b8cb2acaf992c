package pauseclock

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestClockStandsStillWhileTheProcessDoes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewClock()
		ctx, cancel := context.WithCancel(t.Context())
		go c.Run(ctx)
		time.Sleep(time.Minute)
		if now := c.Now(); now != time.Minute {
			t.Errorf("after a minute of running: %v", now)
		}
		if length, _ := c.LastPause(); length != 0 {
			t.Errorf("a pause of %v, though every tick came", length)
		}
		cancel()
		synctest.Wait()
		time.Sleep(time.Hour) // the clock gets no updates during this time, as if the process were paused
		if now := c.Now(); now > time.Minute+tick {
			t.Errorf("the clock went on to %v during a pause", now)
		}
		time.Sleep(minPause / 2)
		if length, ago := c.LastPause(); length != time.Hour || ago != minPause/2 {
			t.Errorf("last pause: %v, %v ago", length, ago)
		}
	})
}
