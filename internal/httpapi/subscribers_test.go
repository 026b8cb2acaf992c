package httpapi

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/admin/api"
)

// TestSlowSubscriber promises that a subscriber that does not read its messages does not block the others. When it
// reads again, it gets all changes that it has missed.
func TestSlowSubscriber(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tables := newHistory()
		l := &subscribers{changed: tables.nextChange}
		var slow, fast atomic.Int32
		reads := make(chan struct{})
		defer l.add(&subscriber{send: func() { slow.Add(1); <-reads }})()
		defer l.add(&subscriber{send: func() { fast.Add(1) }})()
		for range 3 {
			time.Sleep(time.Second) // this is the virtual time of package synctest
			tables.add(tables.read(api.EventFilter{}).Index+1, 1)
		}
		time.Sleep(time.Second)
		if slow.Load() != 1 || fast.Load() < 3 {
			t.Errorf("%d messages to the subscriber that does not read, %d to the other", slow.Load(), fast.Load())
		}
		close(reads)
		synctest.Wait()
		if slow.Load() != 2 {
			t.Errorf("%d messages, want one for all changes while the subscriber did not read", slow.Load())
		}
	})
}
