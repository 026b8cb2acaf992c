//go:build system || long

package faults

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestFollowerPaused promises that a paused follower delays only the clients that are connected to it. The other peers
// answer all requests.
//
// Known fault (apache/rocketmq#7056, apache/rocketmq#9290): one slow or hanging server makes requests of all
// clients fail.
func TestFollowerPaused(t *testing.T) {
	c := harness.StartCluster(t)
	brokers := harness.Registrations("paused", 6, 2*time.Minute)
	harness.StartFleet(t, c, brokers, time.Second, c.Clients()...)
	_, followers := harness.Leader(t, c)
	paused, other := followers[0], followers[1]
	harness.Signal(t, paused, syscall.SIGSTOP)
	harness.Put(t, other.Client, "paused", "0") // once this write has succeeded, the other peers have noticed the pause
	checkBrokers := harness.WatchBrokers(t, brokers, c.Clients(paused)...)
	began := time.Now()
	for i := range 50 {
		if _, err := harness.Try(t, other.Client, rocketmq.PutKV(harness.Namespace, "paused", fmt.Sprint(i))); err != nil {
			t.Errorf("write %d: %v", i, err)
		}
	}
	t.Logf("50 writes took %v", harness.Since(began))
	harness.Sleep(t, harness.ShortOrLong(2*time.Second, 30*time.Second))
	if s := checkBrokers(); s.Refused > 0 || s.Unresponsive > 0 {
		t.Errorf("%d requests refused and %d without an answer, want none", s.Refused, s.Unresponsive)
	}
	harness.Signal(t, paused, syscall.SIGCONT)
	harness.AwaitReady(t, c.Nodes...)
	harness.Eventually(t, 5*time.Second, "the newest value at the resumed peer", func() error {
		response, err := harness.Try(t, paused.Client, rocketmq.GetKV(harness.Namespace, "paused"))
		if err != nil {
			return err // the resumed peer refuses requests that arrived during the pause
		}
		if value := response.Fields["value"]; value != "49" {
			t.Fatalf("the resumed peer answers with the old value %q", value)
		}
		return nil
	})
}

// TestPausedLeaderRemovesNoBroker promises that a leader removes no broker when it resumes after a pause that was
// longer than the timeout of all brokers. The brokers renew their registrations at the other peers during the pause.
func TestPausedLeaderRemovesNoBroker(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	leader, followers := harness.Leader(t, c)
	brokers := harness.Registrations("pause", 12, brokerTimeout)
	harness.StartFleet(t, c, brokers, 2*time.Second, followers[0].Client, followers[1].Client)
	checkBrokers := harness.WatchBrokers(t, brokers, c.Clients()...)
	harness.Signal(t, leader, syscall.SIGSTOP)
	harness.Sleep(t, harness.ShortOrLong(brokerTimeout+time.Second, 3*time.Minute))
	harness.Signal(t, leader, syscall.SIGCONT)
	harness.Sleep(t, harness.ShortOrLong(scanInterval+time.Second, time.Minute))
	harness.AwaitReady(t, c.Nodes...)
	checkBrokers()
	for _, n := range c.Nodes {
		harness.AwaitBrokers(t, n, time.Second, brokers...)
	}
}

// TestResumedLeaderGivesNoStaleResponse promises that a leader gives no stale responses after a pause in which another
// peer has replaced it. As soon as it resumes, it answers with current values or with errors.
func TestResumedLeaderGivesNoStaleResponse(t *testing.T) {
	harness.Parallel(t)
	const requests = 50
	c := harness.StartCluster(t)
	for round := range harness.ShortOrLong(2, 20) {
		former, followers := harness.Leader(t, c)
		harness.Put(t, former.Client, "value", "old")
		conn := harness.Dial(t, former.Client)
		harness.Signal(t, former, syscall.SIGSTOP)
		harness.Leader(t, c, former)
		harness.Put(t, followers[0].Client, "value", "new")

		responses := make(chan *rocketmq.Frame, requests)
		for range requests { // the requests wait in the socket of the paused peer until it resumes
			go func() {
				response, err := conn.Call(harness.Context(t, 10*time.Second), rocketmq.GetKV(harness.Namespace, "value"))
				if err != nil {
					response = &rocketmq.Frame{Code: -1, Remark: err.Error()}
				}
				responses <- response
			}()
		}
		harness.Sleep(t, 50*time.Millisecond)
		harness.Signal(t, former, syscall.SIGCONT)
		current := 0
		for range requests {
			switch response := <-responses; {
			case response.Code == rocketmq.Success && response.Fields["value"] == "new":
				current++
			case response.Code == rocketmq.Success || response.Code == rocketmq.QueryNotFound:
				t.Errorf("round %d: a stale answer: %+v", round, response)
			}
		}
		t.Logf("round %d: the former leader answered %d of %d requests and refused the others", round, current, requests)
		harness.AwaitReady(t, c.Nodes...)
	}
}
