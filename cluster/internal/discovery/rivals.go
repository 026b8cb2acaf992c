package discovery

import (
	"fmt"
	"maps"
	"slices"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/errs"
)

// RefuseSecondRecovery returns an error if this peer has not served since its recovery, and another recovery of the
// same cluster runs at an address in Config.Join. Call it before Raft starts: from then on, the peer counts as serving.
func (f *Finder) RefuseSecondRecovery() error {
	id := f.Dir.Identity()
	if isNewRecovery := len(id.Lost) > 0 && id.Since == 0; !isNewRecovery {
		return nil
	}
	var refusal error
	replies, _ := f.introduceAll(f.ctx, f.Join)
	for i, p := range replies {
		if p == nil || !id.IsSibling(p.Cluster, p.Former) {
			continue
		}
		text := fmt.Sprintf("another recovery of the same cluster is running at %s (cluster %s)", f.Join[i], p.Cluster)
		if p.MemberSince > 0 {
			// The refusal is permanent, or a supervisor would start this peer while the other one restarts.
			return f.Stopper.Retire(errs.Replaced, "%s", text)
		}
		refusal = &errs.Error{Kind: errs.ErrOtherCluster, Text: text + ". Start only one of the recovered peers"}
	}
	return refusal
}

// RivalClusters implements cluster.Node.RivalClusters.
func (f *Finder) RivalClusters() map[string]string {
	if rivals := f.rivals.Load(); rivals != nil {
		return maps.Clone(*rivals)
	}
	return nil
}

// probe returns the introductions of the peers at addrs, and records the rivals among them. It also looks for rivals at
// the addresses from before a recovery, because Config.Join can be empty.
func (f *Finder) probe(addrs []string) []*clusterpb.Introduction {
	id, all := f.Dir.Identity(), slices.Clone(addrs)
	for _, addr := range slices.Sorted(maps.Values(id.Lost)) {
		if !slices.Contains(all, addr) {
			all = append(all, addr)
		}
	}
	replies, _ := f.introduceAll(f.ctx, all)
	rivals := make(map[string]string)
	for i, p := range replies {
		isRehearsal := slices.Contains(id.Former, p.GetCluster()) && !slices.Contains(addrs, all[i])
		if p.GetMemberSince() > 0 && id.IsRelated(p.Cluster, p.Former) && !isRehearsal {
			rivals[all[i]] = p.Cluster
		}
	}
	f.rivals.Store(&rivals)
	return replies[:len(addrs)]
}
