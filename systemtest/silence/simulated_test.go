package silence

import (
	"syscall"
	"testing"
	"time"

	"namesrv/systemtest/harness"
)

const (
	askAfter = 2 * time.Second        // value of the setting in these tests
	period   = 500 * time.Millisecond // time between two registrations
	// A broker is asked when it is 3 s overdue, and has 5 s to answer.
	verdictAfter = period + 3*time.Second + 5*time.Second
	// This much later, a removal has reached all peers, even on a busy machine.
	goneAfter = verdictAfter + 6*time.Second
)

// startSimulated starts a cluster with three simulated brokers, and returns when the peers know their rhythm.
func startSimulated(t *testing.T) (*harness.Cluster, []*simulated) {
	t.Helper()
	c := harness.StartCluster(t)
	setAskAfter(t, c, askAfter)
	brokers := simulate(t, c, period, harness.Registrations("simulated", 3, 0)...)
	harness.Sleep(t, 2*askAfter)
	return c, brokers
}

// TestHungBrokerLeavesAndReturns promises that a broker that neither registers nor answers leaves the routes long before
// its timeout, and that the history says why. When it continues, it returns over its old connections.
func TestHungBrokerLeavesAndReturns(t *testing.T) {
	harness.Parallel(t)
	c, brokers := startSimulated(t)
	hung := brokers[0]
	checkOthers := watch(t, c, brokers[1].Registration, brokers[2].Registration)
	checkNotAsked(t, c.Nodes...)

	hung.setMuted(true, c.Nodes...)
	since := time.Now()
	checkGone(t, hung.Registration, since, goneAfter, c.Nodes...)
	if took, least := time.Since(since), verdictAfter-2*period; took < least {
		t.Errorf("the broker had only %v, want at least %v", took, least)
	}
	checkAsked(t, c.Nodes...)
	harness.CheckWords(t, harness.MustCommand(t, c.Nodes[0], "events"), "did not answer")

	hung.setMuted(false, c.Nodes...)
	checkBack(t, c, time.Now(), hung.Registration)
	checkOthers()
}

// TestBrokerAndLeaderHang promises that a hung broker also leaves the routes early if the leader hangs at the same moment.
func TestBrokerAndLeaderHang(t *testing.T) {
	harness.Parallel(t)
	c, brokers := startSimulated(t)
	leader, followers := harness.Leader(t, c)
	checkOthers := watch(t, &harness.Cluster{Nodes: followers}, brokers[1].Registration, brokers[2].Registration)

	harness.Signal(t, leader, syscall.SIGSTOP)
	brokers[0].setMuted(true, c.Nodes...)
	checkGone(t, brokers[0].Registration, time.Now(), goneAfter, followers...)
	checkOthers()
}

// TestBrokerIsCutOffFromSomePeers promises that a broker stays as long as one peer hears it. One broker is cut off from
// the leader, another one from both followers.
func TestBrokerIsCutOffFromSomePeers(t *testing.T) {
	harness.Parallel(t)
	c, brokers := startSimulated(t)
	leader, followers := harness.Leader(t, c)
	check := watch(t, c, brokers[0].Registration, brokers[1].Registration, brokers[2].Registration)

	brokers[0].setMuted(true, leader)
	brokers[1].setMuted(true, followers...)
	harness.Sleep(t, goneAfter)
	check()
	checkAsked(t, c.Nodes...)
}

// TestAllBrokersAreCutOff promises that no broker is removed early if none of them answers, because the fault is then
// probably in the network of the peers.
func TestAllBrokersAreCutOff(t *testing.T) {
	harness.Parallel(t)
	c, brokers := startSimulated(t)
	check := watch(t, c, brokers[0].Registration, brokers[1].Registration, brokers[2].Registration)

	for _, b := range brokers {
		b.setMuted(true, c.Nodes...)
	}
	harness.Sleep(t, goneAfter)
	check()
	checkAsked(t, c.Nodes...)
}

// TestLateBrokerThatAnswersStays promises that an answer keeps a broker whose registrations are overdue.
func TestLateBrokerThatAnswersStays(t *testing.T) {
	harness.Parallel(t)
	c, brokers := startSimulated(t)
	check := watch(t, c, brokers[0].Registration)

	for _, l := range brokers[0].links {
		l.muted.Store(true)
	}
	harness.Sleep(t, goneAfter)
	check()
	checkAsked(t, c.Nodes...)
}

// TestProgramsThatAnswerNothingStay promises that a program that answers no question is not asked and stays, if it
// registers only once or at a steady interval. This interval is longer than the setting and the time for an answer.
func TestProgramsThatAnswerNothingStay(t *testing.T) {
	harness.Parallel(t)
	c, _ := startSimulated(t)
	const interval = verdictAfter + 2*time.Second
	programs := harness.Registrations("program", 2, 0)
	simulate(t, c, interval, programs[0])[0].ignoreQuestions()
	simulate(t, c, time.Hour, programs[1])[0].ignoreQuestions()
	check := watch(t, c, programs...)

	harness.Sleep(t, 2*interval+time.Second)
	check()
	checkNotAsked(t, c.Nodes...)
}
