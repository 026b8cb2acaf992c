package simulator

import (
	"os"
	"path/filepath"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// Paths of the product that only some schedules reach.
const (
	snapshotTaken       = "peers that took or installed a snapshot"
	logTruncated        = "peers with a truncated log"
	staleMasterRejected = "registrations of stale masters rejected"
	orphanKept          = "routes with a broker whose only peer had been down for two minutes"
	orphanRemoved       = "routes without a broker that died while its only peer was down"
	deposedLeaderRead   = "reads at a deposed leader after a write through its successor"
	soleHostLoss        = "host losses without another fault"
	crashedInMove       = "crashes while a removed peer was setting its data aside"
	masterRestarted     = "masters that were master again after a restart"
	tailLost            = "crashes that cut a broker's log"
	logEmptied          = "masters that started with an empty log"
	strangerJoined      = "members with the epoch of another group"
	levelRoseInFault    = "upgrades whose new feature level appeared during a fault"
	misadvertiserLed    = "leaders that advertised a wrong address"
	revertedAlone       = "reverts of one volume across a membership change"
	revertedTogether    = "reverts of all volumes across a membership change"
	growthReverted      = "reverts of a single server that had grown"
	cloneRefusedAlone   = "clones that were refused while their original was down"
)

// RarePaths lists the keys of Result.Reached. A long search that misses one of them has lost coverage.
var RarePaths = []string{
	snapshotTaken, logTruncated, staleMasterRejected, orphanKept, orphanRemoved, deposedLeaderRead, soleHostLoss,
	crashedInMove, masterRestarted, tailLost, logEmptied, strangerJoined, levelRoseInFault,
	misadvertiserLed, revertedAlone, revertedTogether, growthReverted, cloneRefusedAlone,
}

// countCompactions looks at the data directories of the stopped peers.
func (w *world) countCompactions() {
	if w.SnapshotBytes == 0 {
		return
	}
	for _, p := range w.peers {
		if snapshots, _ := os.ReadDir(filepath.Join(p.dir, "snapshots")); len(snapshots) == 0 {
			continue
		}
		w.result.Reached[snapshotTaken]++
		// A copy, because a peer that has failed may still lock the file.
		log, err := raftboltdb.NewBoltStore(filepath.Join(w.copyDir(p.dir), "raft.db"))
		must(err)
		if first, _ := log.FirstIndex(); first > 1 {
			w.result.Reached[logTruncated]++
		}
		must(log.Close())
	}
}
