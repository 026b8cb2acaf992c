//go:build long

package threehosts

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"namesrv/test/system/harness"
)

// settingRules report a wrong address or setting, so a cluster that follows the page must not raise them.
var settingRules = []string{"peer-address", "client-address", "settings-differ", "split-brain"}

// checkNoFalseFindings requires that doctor reports none of settingRules, and that no peer has logged a wrong address.
// The logs cover the time since each container was created, and thus a rolling restart.
func (o *operator) checkNoFalseFindings(hosts []string) {
	o.t.Helper()
	harness.Eventually(o.t, time.Minute, "no finding about the settings", func() error {
		out, errs := lab(o.t, login, host1, "namesrv-peer/namesrv doctor -o json || true") // any finding is exit code 1
		var findings []struct{ Rule, Title string }
		if err := json.Unmarshal([]byte(out), &findings); err != nil {
			return fmt.Errorf("%w: %s%s", err, out, errs)
		}
		for _, finding := range findings {
			if slices.Contains(settingRules, finding.Rule) {
				return fmt.Errorf("%s: %s", finding.Rule, finding.Title)
			}
		}
		return nil
	})
	for _, host := range hosts {
		log, _ := lab(o.t, login, host, "cd namesrv-peer && docker compose logs namesrv 2>&1")
		for line := range strings.Lines(log) {
			if strings.Contains(line, "at its advertised address") {
				o.t.Fatalf("the peer on %s has logged: %s", host, line)
			}
		}
	}
}
