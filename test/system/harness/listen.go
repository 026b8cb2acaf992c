package harness

import (
	"net"
	"testing"
	"time"
)

// Listen listens on a TCP address that the test may just have closed. Closing a listener does not always free its port
// immediately: a process that a parallel test is starting holds a copy of every socket between fork and exec.
func Listen(t *testing.T, addr string) (listener net.Listener) {
	t.Helper()
	Eventually(t, 10*time.Second, addr+" is free", func() (err error) {
		listener, err = net.Listen("tcp", addr)
		return err
	})
	return listener
}
