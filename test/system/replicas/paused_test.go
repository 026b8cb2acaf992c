//go:build system || long

package replicas

import (
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestReplicasPaused promises that the voters accept writes and remove a killed broker without waiting for paused
// replicas. The replicas catch up when they continue.
func TestReplicasPaused(t *testing.T) {
	harness.Parallel(t)
	d := startDistant(t)
	everywhere := d.Voters.Clients()
	for _, n := range d.Replicas {
		everywhere = append(everywhere, n.Client)
	}
	signalReplicas := func(signal syscall.Signal) {
		for _, n := range d.Replicas {
			harness.Signal(t, n, signal)
		}
	}
	signalReplicas(syscall.SIGSTOP)
	for _, n := range d.Voters.Nodes {
		harness.Put(t, n.Client, n.ID, "kept")
	}

	// A leader that asked the replicas about a broker would wait for queryLimit each time. A busy machine delays
	// only some removals, so one quick removal is the proof.
	const queryLimit = 3 * time.Second
	brokers := harness.Registrations("killed", harness.ShortOrLong(3, 10), 2*time.Minute)
	var took []time.Duration
	for _, b := range brokers {
		signalReplicas(syscall.SIGCONT) // the replicas must know the broker, too
		harness.AwaitReady(t, d.Replicas...)
		fleet := harness.StartFleet(t, d.Voters, []rocketmq.Registration{b}, time.Minute, everywhere...)
		harness.Eventually(t, time.Minute, "the answers of all peers", func() error {
			if n := fleet.Renewed(); n < len(everywhere) {
				return fmt.Errorf("%d answers", n)
			}
			return nil
		})
		signalReplicas(syscall.SIGSTOP)
		killed := time.Now()
		fleet.Stop()
		gone := slices.MaxFunc(harness.AwaitBrokerGone(t, d.Voters, b, 30*time.Second), time.Time.Compare)
		took = append(took, gone.Sub(killed).Round(time.Millisecond))
		if len(took) >= harness.ShortOrLong(1, len(brokers)) && slices.Min(took) < queryLimit {
			break
		}
	}
	if t.Logf("killed brokers were gone at all voters after %v", took); slices.Min(took) >= queryLimit {
		t.Errorf("no broker was gone within %v", queryLimit)
	}

	signalReplicas(syscall.SIGCONT)
	for _, n := range d.Replicas {
		harness.CheckKept(t, n, "n1", "n2", "n3")
	}
	awaitRoles(t, d.Voters.Nodes, d.Replicas)
}
