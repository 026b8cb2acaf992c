package discovery

import (
	"maps"
	"slices"

	"namesrv/cluster/clusterpb"
)

// RivalClusters implements cluster.Node.RivalClusters.
func (f *Finder) RivalClusters() map[string]string {
	if rivals := f.rivals.Load(); rivals != nil {
		return maps.Clone(*rivals)
	}
	return nil
}

// queryIntroductions returns the introductions of the peers at addrs, and records the rivals among them. It also looks for rivals at
// the addresses from before a recovery, because Config.Join can be empty.
func (f *Finder) queryIntroductions(addrs []string) []*clusterpb.Introduction {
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
