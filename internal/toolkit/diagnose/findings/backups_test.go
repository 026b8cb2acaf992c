package findings

import (
	"testing"

	"namesrv/internal/peerreport"
)

func TestOverdueBackups(t *testing.T) {
	p := peers("n1", "n2")
	p[1].OverdueBackup = &peerreport.Backup{Dir: "/backups"}
	testRule(t, overdueBackups, []ruleTest{
		{"one of two", Input{Peers: p}, []string{"The scheduled backup of peer n2 is overdue"}},
	})
}
