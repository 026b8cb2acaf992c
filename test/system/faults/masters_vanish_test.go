//go:build system || long

package faults

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// withController is the content of a configuration file that makes the peers elect the masters of broker groups.
const withController = "enableControllerInNamesrv=true\n"

// TestHalfOfAllMastersVanish promises that the cluster elects new masters for 100 of 200 broker groups if their masters
// disappear at the same moment. The peers must never name two masters of a group for the same master epoch.
func TestHalfOfAllMastersVanish(t *testing.T) {
	const heartbeatTimeout = 10 * time.Second // the brokers send five heartbeats in this time
	c := harness.StartCluster(t, "-c", harness.WriteFile(t, "namesrv.properties", withController))
	var groups []*harness.ReplicaGroup
	for i := range 200 {
		g := harness.StartReplicas(t.Context(), harness.ReplicaConfig{Cluster: "many", Number: i, Servers: c.Clients(), Timeout: heartbeatTimeout})
		t.Cleanup(g.Stop)
		groups = append(groups, g)
	}
	awaitMasters(t, groups, c.Clients(), func(_ int, e rocketmq.Elected) bool { return len(e.InSync) == 3 })
	lost, began := make([]int, len(groups)), time.Now() // ID of the vanished master of each group, or 0
	var vanishing sync.WaitGroup
	for i := 0; i < len(groups); i += 2 {
		lost[i] = groups[i].Master().Master
		vanishing.Go(func() { groups[i].Vanish(lost[i]) })
	}
	vanishing.Wait()
	awaitMasters(t, groups, c.Clients(), func(group int, e rocketmq.Elected) bool { return e.Master != lost[group] })
	t.Logf("all %d masters were replaced at all peers after %v", len(groups)/2, harness.Since(began))
	for _, g := range groups {
		for _, problem := range g.Problems() {
			t.Error(problem)
		}
	}
}

// awaitMasters waits until all name servers list a master for each broker group, and isExpected returns true for each
// of these masters.
func awaitMasters(t *testing.T, groups []*harness.ReplicaGroup, nameServers []string, isExpected func(group int, e rocketmq.Elected) bool) {
	t.Helper()
	harness.Eventually(t, time.Minute, "a master for each group", func() error {
		for _, addr := range nameServers {
			response, err := harness.Try(t, addr, rocketmq.ClusterInfo())
			if err != nil {
				return err
			}
			for i, g := range groups {
				e := g.Master()
				if !isExpected(i, e) {
					return fmt.Errorf("group %d: %+v", i, e)
				}
				if err := harness.Contains(response.Body, fmt.Sprintf("{0:%q", e.Addr)); err != nil {
					return err
				}
			}
		}
		return nil
	})
}
