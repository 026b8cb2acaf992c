//go:build system || long

package replicas

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestReplicasServe promises that a distant replica answers routes without asking the leader, forwards changes, and keeps
// a broker in the routes that knows no other peer. Writes at the voters do not wait for it. The voters do not send
// clients to it, and "namesrv doctor" accepts its local reads.
func TestReplicasServe(t *testing.T) {
	harness.Parallel(t)
	d := startDistant(t)
	replica := d.Replicas[0]
	for _, n := range d.Voters.Nodes {
		awaitAddressList(t, n, d.Voters.Clients())
	}
	awaitHealthy(t, d.Voters.Nodes[0])
	awaitHealthy(t, replica)

	timeout, stay := harness.ShortOrLong(5*time.Second, 10*time.Second), harness.ShortOrLong(12*time.Second, time.Minute)
	brokers := harness.Registrations("far", 1, timeout)
	fleet := harness.StartFleet(t, d.All(), brokers, timeout/5, replica.Client)
	check := harness.WatchBrokers(t, brokers, d.All().Clients()...)
	began := time.Now()

	route := func(int) *rocketmq.Frame { return rocketmq.RouteOf(brokers[0].Topics[0]) }
	write := func(i int) *rocketmq.Frame { return rocketmq.PutKV(harness.Namespace, "key", strconv.Itoa(i)) }
	const roundTrip = 2 * Delay
	if took := fastest(t, "a route at a replica", replica, 20, route); took >= roundTrip {
		t.Error("every route query at a replica has waited for a voter")
	}
	if took := fastest(t, "a write at a voter", d.Voters.Nodes[0], 20, write); took >= roundTrip {
		t.Error("every write at a voter has waited for a replica")
	}
	if took := fastest(t, "a write at a replica", replica, 2, write); took < roundTrip {
		t.Error("a replica has acknowledged a write without a voter")
	}
	unknown := func(int) *rocketmq.Frame { return rocketmq.RouteOf("unknown") }
	if took := fastest(t, "an unknown topic at a replica", replica, 2, unknown); took < roundTrip {
		t.Error("a replica has denied a topic without a voter")
	}

	harness.Sleep(t, stay-time.Since(began))
	check()
	fleet.Stop()
	stopped := time.Now()
	harness.AwaitBrokerGone(t, d.All(), brokers[0], timeout+30*time.Second)
	t.Logf("the broker stayed for %v, and was gone %v after its end", stay, harness.Since(stopped))
}

// fastest sends requests until the given number of them has got a response that is no error, and returns the shortest
// response time. A busy machine delays some requests, but a round trip to a distant peer delays all of them.
func fastest(t *testing.T, what string, at *harness.Node, count int, request func(i int) *rocketmq.Frame) time.Duration {
	t.Helper()
	conn := harness.Dial(t, at.Client)
	var took []time.Duration
	for i := range count {
		harness.Eventually(t, 30*time.Second, what, func() error {
			began := time.Now()
			response, err := conn.Call(harness.Context(t, 10*time.Second), request(i))
			if err != nil || response.Code != rocketmq.Success && response.Code != rocketmq.TopicNotExist {
				return rocketmq.ErrorOf(response, err)
			}
			took = append(took, time.Since(began).Round(time.Microsecond))
			return nil
		})
	}
	slices.Sort(took)
	t.Logf("%s takes at least %v, median %v", what, took[0], took[len(took)/2])
	return took[0]
}

// awaitAddressList waits until /rocketmq/nsaddr at a peer lists exactly the given addresses.
func awaitAddressList(t *testing.T, at *harness.Node, want []string) {
	t.Helper()
	harness.Eventually(t, 30*time.Second, "the address list of "+at.ID, func() error {
		response, err := http.Get("http://" + at.Admin + "/rocketmq/nsaddr")
		if err != nil {
			return err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		got := slices.Sorted(strings.SplitSeq(string(body), ";"))
		if err == nil && !slices.Equal(got, slices.Sorted(slices.Values(want))) {
			err = fmt.Errorf("%s, want %s", got, want)
		}
		return err
	})
}

// awaitHealthy waits until "namesrv doctor" at a peer finds no problem.
func awaitHealthy(t *testing.T, at *harness.Node) {
	t.Helper()
	harness.Eventually(t, 30*time.Second, "no problems at "+at.ID, func() error {
		if code, stdout, stderr := harness.Command(t, at, "doctor"); code != 0 {
			return fmt.Errorf("exit code %d: %s%s", code, stdout, stderr)
		}
		return nil
	})
}
