package findings

import (
	"strings"
	"testing"
)

func TestUntrustedPeersExplainLostQuorum(t *testing.T) {
	p := peers("n1", "n2", "n3")
	p[1].Responded, p[2].Responded = false, false
	p[0].UntrustedLinks = map[string]string{"n2": "expired", "n3": "expired\nreboot"}
	found := find(&Input{Now: now, Peers: p})
	if problems := Problems(Reported(found)); len(problems) != 1 || problems[0].Rule != "peer-untrusted" {
		t.Errorf("problems: %+v", problems)
	}
	for _, f := range found {
		for _, wrong := range []string{"network", "Do not restart", "start namesrv", "recover.md", "\nreboot"} {
			if strings.Contains(f.Fix, wrong) {
				t.Errorf("%s advises: %s", f.Rule, f.Fix)
			}
		}
	}
}
