package findings

import (
	"fmt"
	"time"

	"namesrv/internal/membership"
)

// minFree is one of two limits. A disk is nearly full if its free space is less than minFree bytes, and also less than
// a tenth of the disk. Without minFree, large disks would be reported years before they are full.
const minFree = 5 << 30

// fullDisks finds data directories that are nearly full. A peer that has left Raft gets the finding "alone" instead.
func fullDisks(in *Input) (found []Finding) {
	for _, p := range in.respondingPeers() {
		if p.IsSuspended() || p.DiskFree >= minFree || p.DiskFree >= p.DiskSize/10 {
			continue
		}
		found = append(found, Finding{
			Title:   fmt.Sprintf("The disk of peer %s is nearly full: %d MiB are free", p.ID, p.DiskFree>>20),
			Affects: fmt.Sprintf("When the disk is full, peer %s cannot commit writes or vote, and its routes can differ from those of other peers.", p.ID),
			About:   about(kindPeer, p.ID),
			Fix:     byHand("free some space on %s, in the file system that holds %s", p.ID, p.DataDir),
		})
	}
	return found
}

// slowDisks finds peers whose writes to the Raft log are slow. A peer that has left Raft gets the finding "alone" instead.
func slowDisks(in *Input) (found []Finding) {
	for _, p := range in.respondingPeers() {
		if p.IsSuspended() || p.WriteTime < membership.SlowWrite {
			continue
		}
		f := Finding{
			Title: fmt.Sprintf("The disk of peer %s is slow: a write takes %v", p.ID, p.WriteTime.Round(10*time.Millisecond)),
			Affects: fmt.Sprintf("Writes and elections that depend on %s are slow or fail. "+
				"Queries that reach this peer just after a write can also be slow or fail.", p.ID),
			About: about(kindPeer, p.ID),
			Fix: byHand("reduce other I/O on the disk that holds %s on %s, or raise its IOPS limit", p.DataDir, p.ID) + "\n" +
				byHand("if that does not help, stop %s, "+
					"move that directory to a faster disk, and start the peer with the new --data-dir", p.ID),
		}
		if p.Leader {
			f.Affects = fmt.Sprintf("%s is the leader, so all writes wait for this disk and can fail.", p.ID)
		}
		found = append(found, f)
	}
	return found
}

// unsafeSnapshots finds peers that cannot write snapshots, or whose file system does not confirm them.
func unsafeSnapshots(in *Input) (found []Finding) {
	for _, p := range in.respondingPeers() {
		f := Finding{About: about(kindPeer, p.ID)}
		switch {
		case p.IsSuspended():
			continue
		case p.SnapshotError != "":
			f.Title = fmt.Sprintf("Peer %s cannot write snapshots", p.ID)
			f.Affects = "Its Raft log grows until the disk is full."
			f.Fix = byHand("repair the disk that holds %s on %s. The error is: %s", p.DataDir, p.ID, p.SnapshotError)
		case p.SyncsNoFolders:
			f.Title = fmt.Sprintf("The file system of peer %s cannot sync directories (a limitation of some network shares)", p.ID)
			f.Affects = "Snapshots work, but a power failure can corrupt the data directory."
			f.Fix = byHand("stop %s, move %s to a local disk, and start the peer with the new --data-dir", p.ID, p.DataDir)
		default:
			continue
		}
		found = append(found, f)
	}
	return found
}

// temporaryData finds a standalone server that could not use its data directory.
func temporaryData(in *Input) (found []Finding) {
	for _, p := range in.respondingPeers() {
		if p.StorageProblem == "" {
			continue
		}
		found = append(found, Finding{
			Title:   fmt.Sprintf("Peer %s keeps its data in a temporary directory", p.ID),
			Affects: "KV entries, settings, views and the access policy are lost when it stops. Brokers register again automatically.",
			About:   about(kindPeer, p.ID),
			Fix: byHand("%s", p.StorageProblem) + "\n" +
				byHand("then restart the server. To keep the current data, see docs/backup.md"),
		})
	}
	return found
}
