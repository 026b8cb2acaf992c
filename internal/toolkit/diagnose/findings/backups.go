package findings

import (
	"fmt"
)

// overdueBackups finds peers whose scheduled backups have stopped.
func overdueBackups(in *Input) (found []Finding) {
	for _, p := range in.respondingPeers() {
		b := p.OverdueBackup
		if b == nil {
			continue
		}
		last := "none has succeeded yet"
		if !b.LastSuccess.IsZero() {
			last = "the last one succeeded on " + b.LastSuccess.UTC().Format("2 January 2006 at 15:04 UTC")
		}
		fix := byHand("check that %s on %s is mounted, writable and not full", b.Dir, p.ID)
		if b.LastError != "" {
			fix += "\n" + byHand("the last error is: %s", b.LastError)
		}
		found = append(found, Finding{
			Title:   fmt.Sprintf("The scheduled backup of peer %s is overdue", p.ID),
			Affects: fmt.Sprintf("A backup is due every %v, but %s. Clients are not affected.", b.Interval, last),
			About:   about(kindPeer, p.ID),
			Fix:     fix,
		})
	}
	return found
}
