package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// The faults in this file hit a peer at a certain step of Raft. Their victims are the leader and one other peer.
const (
	transferToDead   = "transfer to a dead peer"
	transferToPaused = "transfer to a paused peer"
	pauseSender      = "pause the sender of a snapshot"
	pauseReceiver    = "pause the receiver of a snapshot"
)

const (
	// writeLimit is how long two healthy peers may take to accept a write. It covers an election with the WAN profile.
	writeLimit = 25 * time.Second
	// ballast is the size of the snapshots in megabytes. It is more than the buffers of a connection hold.
	ballast = 16
)

// transferTo kills or pauses a follower, and then asks the leader twice to hand over to it.
func (in *injector) transferTo(ctx context.Context, fault string, leader, target *harness.Node) (undo func() error, err error) {
	if undo, err = in.begin(ctx, fault, []*harness.Node{target}); err != nil {
		return nil, err
	}
	client, err := leader.AdminClient()
	if err != nil {
		return nil, err
	}
	for range 2 {
		transferring, cancel := context.WithTimeout(ctx, 10*time.Second)
		_, err := client.Transfer(transferring, target.ID)
		cancel()
		in.note("  transfer to %s: %v", target.ID, err)
		if failed := new(api.Error); errors.As(err, &failed) && failed.Kind == api.KindUnauthorized {
			return nil, err
		}
		in.checkWrite(ctx, leader)
	}
	return undo, nil
}

// checkWrite notes a violation if a peer accepts no write in time.
func (in *injector) checkWrite(ctx context.Context, at *harness.Node) {
	ctx, cancel := context.WithTimeout(ctx, writeLimit)
	defer cancel()
	err := harness.Poll(ctx, func() error {
		return rocketmq.ErrorOf(rocketmq.Query(ctx, at.Client, rocketmq.PutKV(namespace, "probe", time.Now().String())))
	})
	if err != nil {
		in.wrong = append(in.wrong, fmt.Sprintf("%s accepts no write although a majority is healthy: %v", at.ID, err))
	}
}

// pauseDuringSnapshot makes a follower need a snapshot, and pauses one of the two peers as soon as the transfer begins.
func (in *injector) pauseDuringSnapshot(ctx context.Context, leader, follower, paused *harness.Node) (undo func() error, err error) {
	follower.Kill()
	writing, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	if err := errors.Join(harness.OutgrowLog(writing, leader, ballast), follower.Launch()); err != nil {
		return nil, err
	}
	waiting, cancel := context.WithTimeout(ctx, writeLimit)
	defer cancel()
	if err := follower.AwaitIncomingSnapshot(waiting); err != nil {
		return nil, err
	}
	in.note("  %s gets a snapshot, and %s is paused", follower.ID, paused.ID)
	return func() error { return paused.Process().Signal(process.SIGCONT) }, paused.Process().Signal(process.SIGSTOP)
}

// mixProfiles gives some peers the WAN profile, as during a change of this setting. It returns their IDs.
func mixProfiles(c *harness.Cluster, seed uint64) (wan []string) {
	rng := rand.New(rand.NewPCG(seed, 2))
	for _, n := range c.Nodes {
		if rng.IntN(4) == 0 {
			n.AddFlags("--raft-profile", "wan")
			wan = append(wan, n.ID)
		}
	}
	return wan
}
