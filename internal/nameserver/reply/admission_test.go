package reply

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/internal/util/pauseclock"
)

// TestRequestsReadAfterALongPauseAreRefused promises that requests are refused for a moment after a long pause of this
// process, because their senders do not wait for a response any more.
func TestRequestsReadAfterALongPauseAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		clock := pauseclock.NewClock()
		a := Admission{Clock: clock}
		ctx, cancel := context.WithCancel(t.Context())
		go clock.Run(ctx)
		time.Sleep(time.Minute)
		if a.IsLate(RequestLimit) {
			t.Error("late, though there was no pause")
		}
		cancel()
		synctest.Wait()
		time.Sleep(25 * time.Second) // the clock does not run, which looks like a pause of the process
		for limit, want := range map[time.Duration]bool{20 * time.Second: true, 30 * time.Second: false} {
			if got := a.IsLate(limit); got != want {
				t.Errorf("limit %v: late is %v, want %v", limit, got, want)
			}
		}
		if time.Sleep(backlogTime / 2); !a.IsLate(20 * time.Second) {
			t.Error("not late half a second after the pause")
		}
		if time.Sleep(backlogTime / 2); a.IsLate(20 * time.Second) {
			t.Error("still late a second after the pause")
		}
	})
}
