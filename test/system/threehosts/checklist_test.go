//go:build long

package threehosts

import (
	"regexp"

	"namesrv/test/system/harness"
)

// checklistRow matches the machine and the command of a step, and the text that the command must print.
var checklistRow = regexp.MustCompile("(?m)^\\| \\d+ \\|[^|]*\\| ([^|]*) \\| `([^`]*)` \\|[^`]*`([^`]*)`")

// followChecklist runs the commands of docs/checklist.md, except those for Prometheus and for controller groups, which
// the lab lacks.
func (o *operator) followChecklist(string) {
	machines := map[string]string{"a host": host3, "a client": client, "the workstation": workstation}
	rows := checklistRow.FindAllStringSubmatch(harness.PageText(o.t, "checklist.md"), -1)
	if len(rows) == 0 {
		o.t.Fatal("the checklist has no steps")
	}
	for _, row := range rows {
		place, command, want := row[1], row[2], row[3]
		if place != "Prometheus" && command != "./namesrv controller list" {
			harness.CheckWords(o.t, on(o.t, machines[place], command), want)
		}
	}
}
