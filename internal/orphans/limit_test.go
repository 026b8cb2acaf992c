package orphans

import (
	"net"
	"testing"
	"testing/synctest"
	"time"
)

type fakeConn struct {
	net.Conn
	resets int
}

func (c *fakeConn) SetLinger(int) error { c.resets++; return nil }

// TestLimitBeginsAgain promises that connections end normally again when a flood is over.
func TestLimitBeginsAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Limit
		for minute := range 2 {
			var c fakeConn
			for range perMinute + 5 {
				l.BeforeClose(&c)
			}
			if c.resets != 5 {
				t.Errorf("minute %d: %d resets, want 5", minute, c.resets)
			}
			time.Sleep(61 * time.Second) // only advances the clock of synctest
		}
	})
}
