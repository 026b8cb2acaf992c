package serve

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/settings"
	"namesrv/internal/util/input"
)

// reportOverriddenLines warns about lines of the -c file that lose to a flag or a variable, because editing them has no
// effect. It prints no values, which can be passwords.
func (l *loader) reportOverriddenLines() {
	winners, inForce := maps.Clone(l.cfg.ByFlag), make(map[string]string)
	for name := range winners {
		inForce[name], _ = l.cfg.Settings.Value(name)
	}
	inForce[settings.BindAddress], inForce[settings.ListenPort] = l.cfg.Listen.Host, strconv.Itoa(l.cfg.Listen.Port)
	for _, s := range serverSettings() {
		if l.c.IsSet(s.flag) && s.setting != settings.Listen { // --listen adds to the file's listeners
			winners[s.setting], inForce[s.setting] = "--"+s.flag+" or "+cliutil.Variable(s.flag), l.values[s.setting]
		}
	}
	for _, name := range slices.Sorted(maps.Keys(winners)) {
		isSame := slices.EqualFunc(input.List(l.inFile[name]), input.List(inForce[name]), strings.EqualFold)
		if l.inFile[name] != "" && !isSame {
			l.problems = append(l.problems, settings.Problem{Severity: settings.Notice, Text: fmt.Sprintf(
				"-c %s: line %d: %s is ignored, because %s overrides it", l.cfg.ConfigFile, l.lines[name], name, winners[name])})
		}
	}
}
