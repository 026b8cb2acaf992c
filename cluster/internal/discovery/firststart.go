package discovery

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/disk"
	"namesrv/cluster/internal/errs"
	"namesrv/internal/util/fanout"
	"namesrv/internal/util/sysio"
	"namesrv/internal/util/wait"
)

// CheckRecovery returns an error if this peer has not served since its recovery, and must not begin to: another recovery
// of the same cluster is running, or this peer is at an address of a former cluster that has a leader. Call it before Raft
// starts: from then on, the peer counts as serving.
func (f *Finder) CheckRecovery() error {
	id := f.Dir.Identity()
	if isNewRecovery := id.IsRecovering() && id.Since == 0; !isNewRecovery {
		return nil
	}
	addrs := slices.Compact(slices.Sorted(slices.Values(slices.Concat(f.Join, id.FormerAddresses))))
	electionTime := 2*f.Limits.Heartbeat + 2*f.Limits.Election // Raft extends both timeouts by up to 100%
	for deadline := time.Now().Add(electionTime); ; {
		replies, _ := f.introduceAll(f.ctx, addrs)
		if err := f.refuseSecondRecovery(addrs, replies); err != nil {
			return err
		}
		survivors := slices.DeleteFunc(slices.Clone(replies), func(p *clusterpb.Introduction) bool {
			return !slices.Contains(id.Former, p.GetCluster())
		})
		isLastRound := time.Now().After(deadline)
		showsLeader := func(p *clusterpb.Introduction) bool {
			isBelieved := p.Leader == p.Member || isLastRound // a follower needs time to notice that its leader is gone
			return isBelieved && p.Leader != "" && p.Leader != f.Self
		}
		if i := slices.IndexFunc(survivors, showsLeader); i >= 0 {
			return f.giveWay(survivors[i], f.isQueriedBy(survivors, f.ownAddresses(addrs, replies)))
		}
		if len(survivors) == 0 || isLastRound {
			return f.Interrupted()
		}
		if f.warnings.Allow("survivors") {
			f.Log.Info("peers of the pre-recovery cluster are running; waiting to see whether they elect a leader",
				"timeout", electionTime)
		}
		if !wait.Sleep(f.ctx, f.Limits.RoundTrip) {
			return errs.ErrStopped
		}
		if err := f.Interrupted(); err != nil {
			return err
		}
	}
}

// checkRehearsal retires a rehearsal that is found at an address of its former cluster after all: it was moved there, or
// a proxy in front of it has started late. That cluster does not yield to it, so both would accept writes.
func (f *Finder) checkRehearsal() error {
	id := f.Dir.Identity()
	replies, _ := fanout.MapErr(id.RehearsalOf, func(addr string) (*clusterpb.Introduction, error) {
		return f.Introduce(f.ctx, addr) // introduceAll would skip the advertised address
	})
	isFormer := func(p *clusterpb.Introduction) bool { return slices.Contains(id.Former, p.GetCluster()) }
	if !id.IsRecovering() && !slices.ContainsFunc(replies, isFormer) {
		return nil // it has grown into a cluster, which may have become the real one
	}
	for i, p := range replies {
		if p.GetCluster() == id.UUID && p.Member == f.Self {
			const format = "it was recovered beside a cluster that had a leader, and is at that cluster's address %s"
			return f.Stopper.Retire(errs.StillRunning, format, id.RehearsalOf[i])
		}
	}
	return nil
}

// giveWay protects a former cluster that has a leader. This peer retires if it has taken one of that cluster's addresses,
// because a supervisor would otherwise start it during the cluster's next outage. Elsewhere, it runs as a rehearsal.
func (f *Finder) giveWay(survivor *clusterpb.Introduction, hasTakenAddress bool) error {
	if hasTakenAddress {
		const format = "it was recovered from cluster %s, but peer %s reported that this cluster still has a leader"
		return f.Stopper.Retire(errs.StillRunning, format, survivor.Cluster, survivor.Address)
	}
	f.Log.Warn("the pre-recovery cluster still has a leader, so this recovery is a rehearsal and will not replace it",
		"peer", survivor.Address, "cluster", survivor.Cluster)
	return f.Dir.ChangeIdentity(func(id *disk.Identity) { id.RehearsalOf = id.FormerAddresses })
}

// isQueriedBy reports whether the survivors know one of the given addresses, as that of a member or from Config.Join.
func (f *Finder) isQueriedBy(survivors []*clusterpb.Introduction, addrs []string) bool {
	known := slices.Clone(f.Dir.Identity().FormerAddresses)
	for _, p := range survivors {
		known = append(known, p.Join...)
	}
	return slices.ContainsFunc(addrs, func(addr string) bool { return slices.Contains(known, addr) })
}

// ownAddresses returns the addresses that lead to this peer, given the replies from addrs. The advertised one counts unless
// another host refuses the connection, as for a copy that runs elsewhere with the flags of its stopped original.
func (f *Finder) ownAddresses(addrs []string, replies []*clusterpb.Introduction) (own []string) {
	if _, err := f.Introduce(f.ctx, f.Advertise); !isRefusedByAnotherHost(err) {
		own = append(own, f.Advertise)
	}
	for i, p := range replies {
		if p.GetCluster() == f.Dir.Identity().UUID {
			own = append(own, addrs[i])
		}
	}
	return own
}

// isRefusedByAnotherHost excludes loopback, to which many machines resolve their own name.
func isRefusedByAnotherHost(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	if !ok || !errors.Is(op, sysio.ECONNREFUSED) {
		return false
	}
	addr, ok := op.Addr.(*net.TCPAddr)
	return !ok || !addr.IP.IsLoopback()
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
