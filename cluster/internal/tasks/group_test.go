package tasks

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestNothingRunsAfterWait(t *testing.T) {
	for range 1000 {
		synctest.Test(t, func(t *testing.T) {
			var g Tracker
			var hasReturned atomic.Bool
			task := func() {
				if hasReturned.Load() {
					t.Error("a task runs after Wait has returned")
				}
			}
			go g.Go(task)
			g.Wait()
			hasReturned.Store(true)
			g.Go(task)
		})
	}
}
