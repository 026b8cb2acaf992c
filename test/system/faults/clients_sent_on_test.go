//go:build system || long

package faults

import (
	"errors"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestClientsAreSentOn promises that a peer without a leader closes the connections of clients, also of one that never
// pauses, and answers those who come back. The connection of a registered broker stays open.
func TestClientsAreSentOn(t *testing.T) {
	t.Parallel()
	for _, reads := range []string{"linearizable", "local"} {
		t.Run(reads, func(t *testing.T) {
			harness.Parallel(t)
			c := harness.StartCluster(t, "--read-consistency", reads)
			last := c.Nodes[0]
			registration := harness.Registrations("sent-on", 1, 2*time.Minute)[0]
			route := func() *rocketmq.Frame { return rocketmq.RouteOf(registration.Topics[0]) }
			broker, pausing, busy := harness.Dial(t, last.Client), harness.Dial(t, last.Client), harness.Dial(t, last.Client)
			harness.MustCall(t, broker, registration.Frame())
			for _, other := range c.Nodes[1:] {
				harness.Signal(t, other, syscall.SIGSTOP) // they look like peers behind a broken link
			}

			harness.Eventually(t, time.Minute, "the busy client is sent on", func() error {
				if _, err := busy.Call(harness.Context(t, 5*time.Second), route()); !errors.Is(err, rocketmq.ErrBroken) {
					return errors.Join(errors.New("its connection is open"), err)
				}
				return nil
			})
			harness.MustCall(t, pausing, route())
			select {
			case <-pausing.Done():
			case <-harness.Context(t, 20*time.Second).Done():
				t.Error("the connection of the client that pauses is open")
			}
			harness.MustCall(t, harness.Dial(t, last.Client), route())
			harness.MustCall(t, broker, route())
		})
	}
}
