package findings

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"namesrv/internal/util/shell"
)

// splitBrain finds running clusters that a recovery has split from this one.
func splitBrain(in *Input) []Finding {
	rivals := make(map[string]string)
	for _, p := range in.respondingPeers() {
		maps.Copy(rivals, p.RivalClusters)
	}
	if len(rivals) == 0 {
		return nil
	}
	addrs := slices.Sorted(maps.Keys(rivals))
	return []Finding{{
		Title:   fmt.Sprintf("Split brain: after a recovery or a restore, a separate cluster is running at %s", joinNames(addrs)),
		Affects: "Each cluster can accept its own writes, return different routes and elect a different master.",
		About:   about(kindAddress, addrs...),
		Fix: byHand("choose one cluster to keep, and stop the peers of the others, whose writes will be lost. "+
			"Then follow docs/recover.md#two-clusters-are-running") +
			"\n" + byHand("if a cluster is a deliberate copy, give it its own --join list and cluster secret"),
	}}
}

// isInOtherCluster reports whether a peer of another cluster runs in place of this member. OtherCluster can be older
// than the other fields, so they take precedence.
func (p *Peer) isInOtherCluster() bool {
	return p.OtherCluster != "" && !p.Responded && p.WaitsAt == ""
}

// votersInOtherCluster returns the IDs of the voters in whose place peers of another cluster run.
func (in *Input) votersInOtherCluster() (ids []string) {
	for _, p := range in.Peers {
		if !p.Learner && p.isInOtherCluster() {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// splitClusterSteps is the fix if too many voters are in another cluster for a quorum. This happens when all initial
// peers lose their data and bootstrap again, without a member that joined later.
func (in *Input) splitClusterSteps(foreign []string) []string {
	var own, joins []string
	for _, p := range in.respondingPeers() {
		own = append(own, p.ID)
		command := "namesrv cluster join"
		if p.Replica {
			command += " --replica"
		}
		joins = append(joins, byHand("then run on %s: %s", foreign[0], shell.Command(command, p.ID, p.Address)))
	}
	return append([]string{
		byHand("do not restart %s yet: a peer refuses to start if --join leads only to another cluster", joinNames(own)),
		byHand("if the old data of %s still exists, restart there with that data directory or volume. "+
			"Otherwise, keep one of the two clusters", joinNames(foreign)),
		byHand("to keep this cluster's data, first stop %s and move the new data aside. Then follow "+
			"docs/recover.md#recover-from-one-peer on %s", joinNames(foreign), strings.Join(own, " or ")),
		byHand("only to discard this cluster's data, restart %s with an empty data directory or volume, "+
			"and --bootstrap-expect 0", joinNames(own)),
	}, joins...)
}

// otherClusterFix is the fix for one member in whose place a peer of another cluster runs.
func (in *Input) otherClusterFix(p Peer) string {
	fix := byHand("if its old data directory or volume still exists, restart %s with it", p.ID)
	if in.hasNoLeader() {
		return fix
	}
	return fix + "\n" + byHand("only if the other cluster does not need it, restart it with an empty one and "+
		"--bootstrap-expect 0. Then run on a member of this cluster: %s", replaceCommand(p, p.Address))
}
