package disk

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestNewEntryEndsTheWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g appendNotifier
		waits := func(after uint64) time.Duration {
			began := time.Now()
			g.await(after, time.Minute, nil)
			return time.Since(began)
		}
		g.reach(5)
		time.AfterFunc(time.Second, func() { g.reach(6) })
		if next, past, none := waits(5), waits(5), waits(6); next != time.Second || past != 0 || none != time.Minute {
			t.Errorf("waited %v for the next entry, %v for a past one, and %v for one that never comes", next, past, none)
		}
	})
}
