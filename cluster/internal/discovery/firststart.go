package discovery

import (
	"fmt"
	"slices"
	"time"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/errs"
	"namesrv/internal/wait"
)

// CheckRecovery returns an error if this peer has not served since its recovery, and must not begin to: another recovery
// of the same cluster is running, or this peer would stop a former cluster that has a leader. Call it before Raft starts:
// from then on, the peer counts as serving.
func (f *Finder) CheckRecovery() error {
	id := f.Dir.Identity()
	if isNewRecovery := id.IsRecovering() && id.Since == 0; !isNewRecovery {
		return nil
	}
	addrs := slices.Compact(slices.Sorted(slices.Values(slices.Concat(f.Join, id.FormerAddresses))))
	electionTime := 2*f.Limits.Heartbeat + 2*f.Limits.Election // Raft extends both timeouts by up to 100%
	for deadline := time.Now().Add(electionTime); ; {
		replies, _ := f.introduceAll(f.ctx, addrs)
		survivors := f.survivorsToReplace(addrs, replies)
		if err := f.refuseClusterWithLeader(survivors); err != nil {
			return err
		}
		if err := f.refuseSecondRecovery(addrs, replies); err != nil {
			return err
		}
		if len(survivors) == 0 || time.Now().After(deadline) {
			return nil
		}
		if f.warnings.Allow("survivors") {
			f.Log.Info("peers of the pre-recovery cluster are running; waiting to see whether they elect a leader",
				"timeout", electionTime)
		}
		if !wait.Sleep(f.ctx, f.Limits.RoundTrip) {
			return errs.ErrStopped
		}
	}
}

// survivorsToReplace returns the running peers of former clusters that would find this peer, and stop. A rehearsal has
// none, because it runs at an address that they do not query.
func (f *Finder) survivorsToReplace(addrs []string, replies []*clusterpb.Introduction) []*clusterpb.Introduction {
	id, own := f.Dir.Identity(), []string{f.Advertise}
	for i, p := range replies {
		if p.GetCluster() == id.UUID { // a former address can lead here although this peer advertises another one
			own = append(own, addrs[i])
		}
	}
	isOwn := func(addr string) bool { return slices.Contains(own, addr) }
	var survivors []*clusterpb.Introduction
	for _, p := range replies {
		findsThisPeer := slices.ContainsFunc(id.FormerAddresses, isOwn) || slices.ContainsFunc(p.GetJoin(), isOwn)
		if findsThisPeer && slices.Contains(id.Former, p.GetCluster()) {
			survivors = append(survivors, p)
		}
	}
	return survivors
}

// refuseClusterWithLeader retires this peer if a survivor has a leader. The refusal is permanent, or a supervisor would
// start this peer during the cluster's next outage.
func (f *Finder) refuseClusterWithLeader(survivors []*clusterpb.Introduction) error {
	for _, p := range survivors {
		// If this peer was the leader until its recovery, the others need a moment to notice that it is gone.
		if p.Leader != "" && p.Leader != f.Self {
			const format = "it was recovered from cluster %s, but peer %s reported that this cluster still has a leader"
			return f.Stopper.Retire(errs.StillRunning, format, p.Cluster, p.Address)
		}
	}
	return nil
}

// refuseSecondRecovery returns an error if another recovery of the same cluster runs at an address in Config.Join.
func (f *Finder) refuseSecondRecovery(addrs []string, replies []*clusterpb.Introduction) error {
	id := f.Dir.Identity()
	var refusal error
	for i, p := range replies {
		if p == nil || !slices.Contains(f.Join, addrs[i]) || !id.IsSibling(p.Cluster, p.Former) {
			continue
		}
		text := fmt.Sprintf("another recovery of the same cluster is running at %s (cluster %s)", addrs[i], p.Cluster)
		if p.MemberSince > 0 {
			// The refusal is permanent, or a supervisor would start this peer while the other one restarts.
			return f.Stopper.Retire(errs.Replaced, "%s", text)
		}
		refusal = &errs.Error{Kind: errs.ErrOtherCluster, Text: text + ". Start only one of the recovered peers"}
	}
	return refusal
}
