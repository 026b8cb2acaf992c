//go:build system || long

package addresses

import (
	"context"
	"fmt"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// links are the connections of one program to some peers.
type links []*rocketmq.Conn

// connect opens a connection from an IP address to each of the given peers. They close when the test ends.
func connect(t *testing.T, from string, nodes ...*harness.Node) (l links) {
	t.Helper()
	for _, n := range nodes {
		conn, err := rocketmq.DialFrom(harness.Context(t, limit), from, n.Client)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(conn.Close)
		l = append(l, conn)
	}
	return l
}

// send sends a request to one peer after the other, and fails the test unless all accept it. It repeats the request
// after a system error, which a peer returns while the cluster has no leader.
func (l links) send(t *testing.T, f *rocketmq.Frame) {
	t.Helper()
	for _, conn := range l {
		what := fmt.Sprintf("request %d at %s", f.Code, conn.Server())
		harness.Eventually(t, 2*limit, what, func() error {
			response, err := call(t.Context(), conn, f)
			if response != nil && response.Code != rocketmq.Success && response.Code != rocketmq.SystemError {
				t.Fatalf("%s: %v", what, err)
			}
			return err
		})
	}
}

func (l links) close() {
	for _, conn := range l {
		conn.Close()
	}
}

// call sends a request. If the response has an error code, call returns both the response and an error.
func call(ctx context.Context, conn *rocketmq.Conn, f *rocketmq.Frame) (*rocketmq.Frame, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	response, err := conn.Call(ctx, f)
	return response, rocketmq.ErrorOf(response, err)
}

// awaitRoute waits until the route of a topic contains a text at every peer.
func (s site) awaitRoute(t *testing.T, topic, text string) {
	t.Helper()
	for _, n := range s.Nodes {
		harness.Eventually(t, limit, "the route of "+topic+" at "+n.ID, func() error {
			response, err := harness.Try(t, n.Client, rocketmq.RouteOf(topic))
			if err != nil {
				return err
			}
			return harness.Contains(response.Body, text)
		})
	}
}

// routedAs returns the text with which a route gives a broker ID to an address. The master has the ID 0.
func routedAs(id int, addr string) string { return fmt.Sprintf(`"%d":%q`, id, addr) }

// awaitGone waits until no peer routes to a broker, and logs how long this took after the given time.
func awaitGone(t *testing.T, c *harness.Cluster, b rocketmq.Registration, since time.Time) {
	t.Helper()
	harness.AwaitBrokerGone(t, c, b, limit)
	t.Logf("gone from all routes after %v", harness.Since(since))
}
