package findings

import "fmt"

// minFree is one of two limits. A disk is nearly full if its free space is less than minFree bytes, and also less than
// a tenth of the disk. Without minFree, large disks would be reported years before they are full.
const minFree = 5 << 30

// fullDisks finds data directories that are nearly full. A peer that has left Raft gets the finding "alone" instead.
func fullDisks(s *Snapshot) (found []Finding) {
	for _, p := range s.answeredPeers() {
		if p.IsSuspended() || p.DiskFree >= minFree || p.DiskFree >= p.DiskSize/10 {
			continue
		}
		found = append(found, Finding{
			Title:   fmt.Sprintf("The disk of peer %s is nearly full: %d MiB are free", p.ID, p.DiskFree>>20),
			Affects: fmt.Sprintf("When the disk is full, peer %s stores nothing and does not vote, and its routes can differ from those of other peers.", p.ID),
			About:   about(kindPeer, p.ID),
			Fix:     byHand("free some space on %s, in the file system of %s", p.ID, p.DataDir),
		})
	}
	return found
}
