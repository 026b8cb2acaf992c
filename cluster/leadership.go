package cluster

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/disk"
	"namesrv/cluster/internal/failover"
	"namesrv/cluster/internal/health"
	"namesrv/cluster/internal/members"
	"namesrv/cluster/internal/writes"
	"namesrv/internal/util/wait"
)

// leaderLoop runs the work of a leader while this member is one.
type leaderLoop struct {
	log      hclog.Logger
	dir      *disk.Dir
	applier  *applier.Applier
	state    *raftState
	disk     *health.Disk
	levels   *featureLevels
	stopper  *stopper
	writes   *writes.Writer
	failover *failover.Failover
	members  *members.Manager

	countChange func()
	lead        func(ctx context.Context, term uint64) // the application's part
}

// run calls serveTerm whenever this member becomes the leader, or is still the leader after a suspension. Raft waits until
// run has received each change of the leadership, so serveTerm gets a goroutine of its own.
func (l *leaderLoop) run(ctx context.Context, changes <-chan bool) {
	stop := func() {}
	ended := make(chan struct{})
	close(ended)
	defer func() { stop(); <-ended }()
	for isLeader := false; ; {
		select {
		case <-ctx.Done():
			return
		case isLeader = <-changes:
			l.countChange()
			l.failover.Timeouts.Adjust()
		case <-l.disk.Changed():
		}
		stop()
		if !isLeader || l.disk.IsSuspended() {
			continue
		}
		termCtx, cancel := context.WithCancel(ctx)
		stop = cancel
		previous, now := ended, make(chan struct{})
		ended = now
		go func() {
			defer close(now)
			l.serveTerm(termCtx, previous)
		}()
	}
}

// serveTerm returns when ctx ends. It waits for its previous call, so that Config.Lead never runs twice at the same time.
func (l *leaderLoop) serveTerm(ctx context.Context, previous <-chan struct{}) {
	defer func() { <-previous }()
	term, err := l.failover.Transfer.CommitNoop(ctx)
	if err != nil {
		return
	}
	l.writes.RefreshMembers()
	if own, logged := l.dir.Identity().UUID, l.applier.Now().Cluster; logged != own { // a recovery was interrupted
		const format = "the Raft log belongs to cluster %s, but the data directory's identity file specifies cluster %s"
		l.stopper.Fail(fmt.Errorf(format, logged, own))
		return
	}
	<-previous
	l.log.Log(leaderLogLevel(l.state), "leading", "term", term, "member", l.state.self)
	var background sync.WaitGroup
	defer background.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	background.Go(func() { l.members.Run(ctx) })
	background.Go(func() { l.raiseLevel(ctx, term) })
	l.lead(ctx, term)
}

// raiseLevel raises the feature level of the cluster as soon as the binaries of all members support a higher one.
func (l *leaderLoop) raiseLevel(ctx context.Context, term uint64) {
	for {
		all, isSettled := l.members.SettledMembers()
		if to := l.levels.commonTo(all); isSettled && to > l.levels.clusterLevel() {
			envelope := &clusterpb.Envelope{Kind: clusterpb.Envelope_KIND_LEVEL, Term: term}
			e, err := applier.NewEntryWith(envelope, &clusterpb.Level{Level: to})
			if err == nil {
				_, _, err = l.writes.Commit(ctx, e)
			}
			switch {
			case err == nil:
				l.log.Log(leaderLogLevel(l.state), "feature level raised: members must support this level", "level", to)
			case ctx.Err() == nil:
				l.log.Warn("the feature level could not be raised", "level", to, "error", err)
			}
		}
		select {
		case <-l.levels.learned:
		case <-time.After(wait.UntilTick(levelPause)):
		case <-ctx.Done():
			return
		}
	}
}
