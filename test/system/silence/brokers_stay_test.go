//go:build long

package silence

import (
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestQuietMinutes promises that no broker is asked or removed in ten minutes without a fault. This includes a broker
// with a period of 60 s, and a program with a period of 100 s that would answer no question.
func TestQuietMinutes(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, versions...)
	c := harness.StartCluster(t)
	topics := []string{topic}
	brokers := harness.StartBrokers(t,
		rocketmq.BrokerConfig{Version: rocketmq.V497, Name: "old", NameServers: c.Clients(), Topics: topics},
		rocketmq.BrokerConfig{Version: rocketmq.Default, Name: "new", NameServers: c.Clients(), Topics: topics},
		rocketmq.BrokerConfig{Name: "slow", NameServers: c.Clients(), Topics: topics, Properties: []string{"registerNameServerPeriod=60000"}})
	program := simulate(t, c, 100*time.Second, harness.Registrations("program", 1, 0)...)[0]
	program.ignoreQueries()
	check := watch(t, c, append(listed(brokers...), program.Registration)...)

	harness.Sleep(t, 10*time.Minute)
	check()
	checkNotQueried(t, c.Nodes...)
}

// TestMastersAreCutOffFromTheLeader promises that brokers stay if only the leader cannot hear them, for longer than
// their timeout.
func TestMastersAreCutOffFromTheLeader(t *testing.T) {
	harness.ParallelJVMs(t)
	s := startSite(t)
	c := s.startCluster(t)
	masters := harness.StartBrokers(t, s.masters(c.Clients())...)
	simulate(t, c, 30*time.Second, harness.Registrations("others", 3, 0)...)
	awaitRhythm(t, time.Now())
	check := watch(t, c, listed(masters...)...)

	leader, _ := harness.Leader(t, c)
	s.cutOffFrom(t, leader)
	harness.Sleep(t, 130*time.Second)
	s.heal(t)
	harness.Sleep(t, 35*time.Second)
	check()
	checkQueried(t, leader)
}

// TestAllMastersAreCutOff promises that nothing is removed if all brokers are cut off from all peers for 90 s. That
// includes the time after the cut, in which the brokers return one after the other.
func TestAllMastersAreCutOff(t *testing.T) {
	harness.ParallelJVMs(t)
	s := startSite(t)
	c := s.startCluster(t)
	masters := harness.StartBrokers(t, s.masters(c.Clients())...)
	awaitRhythm(t, time.Now())
	check := watch(t, c, listed(masters...)...)

	registerNow(t, masters) // otherwise their timeout of 120 s could end with the cut
	s.cutOff(t)
	harness.Sleep(t, 90*time.Second)
	s.heal(t)
	harness.Sleep(t, 28*time.Second)
	check()
	checkQueried(t, c.Nodes...)
}
