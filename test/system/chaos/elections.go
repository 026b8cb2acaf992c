package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"namesrv/test/system/harness"
)

const (
	replicaGroups  = 8
	replicaTimeout = 4 * time.Second // after this time, a silent broker counts as dead
)

// electionLoad contains broker groups whose masters are elected by the name servers. While faults affect the name
// servers, the masters also disconnect or pause.
type electionLoad struct {
	groups []*harness.ReplicaGroup
	cancel context.CancelFunc // ends the faults of brokers
	faulty sync.WaitGroup
}

func startElections(ctx context.Context, seed uint64, servers []string) *electionLoad {
	e := &electionLoad{}
	faults, cancel := context.WithCancel(ctx)
	e.cancel = cancel
	for i := range replicaGroups {
		g := harness.StartReplicas(ctx, harness.ReplicaConfig{Cluster: "elected", Number: i, Servers: servers, Timeout: replicaTimeout, Lag: true})
		e.groups = append(e.groups, g)
		e.faulty.Go(func() { disturb(faults, g, rand.New(rand.NewPCG(seed, uint64(i)))) })
	}
	return e
}

// disturb disconnects or pauses the master of a broker group again and again. Each time, it brings the master back
// later.
func disturb(ctx context.Context, g *harness.ReplicaGroup, rng *rand.Rand) {
	for wait(ctx, randomDuration(rng, replicaTimeout)) {
		master := g.Master().Master
		if master == 0 {
			continue // the brokers may have no IDs yet, and a real broker sends no heartbeats before it has one
		}
		if rng.IntN(2) == 0 {
			g.SetSilent(master, true)
			wait(ctx, randomDuration(rng, 3*replicaTimeout))
			g.SetSilent(master, false)
		} else {
			g.Vanish(master)
			wait(ctx, randomDuration(rng, replicaTimeout))
			g.Return(master)
		}
	}
}

func (e *electionLoad) endFaults() {
	e.cancel()
	e.faulty.Wait()
}

func (e *electionLoad) stop() {
	e.endFaults()
	for _, g := range e.groups {
		g.Stop()
	}
}

// check waits until all brokers of each group are in-sync replicas. It returns a description of each group that does
// not reach this state in time, and of each wrong election (see harness.ReplicaGroup.Problems).
func (e *electionLoad) check(ctx context.Context) (violations []string) {
	for _, g := range e.groups {
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		err := harness.Poll(ctx, func() error {
			if now := g.Master(); len(now.InSync) < 3 {
				return fmt.Errorf("a group has not recovered: %+v", now)
			}
			return nil
		})
		cancel()
		if err != nil {
			violations = append(violations, err.Error())
		}
		violations = append(violations, g.Problems()...)
	}
	return violations
}

// String returns a text with the number of broker groups and the number of elections.
func (e *electionLoad) String() string {
	elected := 0
	for _, g := range e.groups {
		elected += g.Master().Epoch
	}
	return fmt.Sprintf("%d groups of brokers, %d elections", len(e.groups), elected)
}
