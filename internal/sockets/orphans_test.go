package sockets

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestOrphanLimitBeginsAgain promises that connections end normally again when a flood is over.
func TestOrphanLimitBeginsAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l orphanLimit
		for minute := range 2 {
			resets := 0
			for range orphansPerMinute + 5 {
				if !l.allow() {
					resets++
				}
			}
			if resets != 5 {
				t.Errorf("minute %d: %d resets, want 5", minute, resets)
			}
			time.Sleep(61 * time.Second) // only advances the clock of synctest
		}
	})
}
