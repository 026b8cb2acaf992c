package scaling

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"namesrv/internal/toolkit/provision"
	"namesrv/internal/util/terminal"
)

// aclRemoved is the version of RocketMQ 5.3.3, the first without ACL 1.0.
const aclRemoved = 479

// version5Features are the features that a 4.x broker does not have, whatever its file says.
var version5Features = []string{
	"authenticationEnabled", "authorizationEnabled", "enableMixedMessageType", "recallMessageEnable", "timerWheelEnable",
}

// SettingDifference is a setting with which clients may behave differently on a broker than on its template.
type SettingDifference struct {
	Name    string `json:"name"`
	Address string `json:"address"` // of the broker
	Value   string `json:"value"`
	Like    string `json:"like"` // the template's value

	breaks string // what clients would suffer, or "" if that is not known
}

// compareSettings returns the differences that a client of the template could notice on another broker. Those that are
// known to break clients come first.
func compareSettings(template, other *provision.Broker) (found []SettingDifference) {
	wanted, have := readSettings(template), readSettings(other)
	all := maps.Clone(wanted)
	maps.Copy(all, have)
	isSameRelease := template.Version == other.Version
	for name := range all {
		d := SettingDifference{Name: name, Address: other.Addr, Value: have[name], Like: wanted[name]}
		if d.Value == d.Like || isInternal(name) {
			continue
		}
		setting, isKnown := clientSettings[name]
		switch {
		case !isKnown:
			// If only one of two releases has the setting, nothing tells us its default.
			if isInBoth := d.Value != "" && d.Like != ""; isInBoth || isSameRelease {
				d.Value, d.Like = withoutSecret(d.Value), withoutSecret(d.Like)
				found = append(found, d)
			}
		case setting.breaksIf != nil:
			hasEffect := setting.requires == "" || wanted[setting.requires] == "true"
			if hasEffect && setting.breaksIf(d.Like, d.Value) {
				d.breaks = setting.effect
				found = append(found, d)
			}
		case isSameRelease || !setting.isDefault(d.Value) || !setting.isDefault(d.Like):
			found = append(found, d)
		}
	}
	sortDifferences(found)
	return found
}

func sortDifferences(found []SettingDifference) {
	rank := func(d SettingDifference) int { return -min(len(d.breaks), 1) }
	slices.SortStableFunc(found, func(a, b SettingDifference) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Name, b.Name))
	})
}

// readSettings returns the settings that are in effect. A broker returns most of them as it has parsed them. Those of
// its access control, and lines that its release does not understand, come as they were typed, or not at all.
func readSettings(b *provision.Broker) map[string]string {
	values := make(map[string]string)
	for name, setting := range clientSettings {
		values[name] = setting.latestDefault()
	}
	for line := range strings.Lines(string(b.Settings)) {
		if name, text, found := strings.Cut(strings.TrimRight(line, "\r\n"), "="); found {
			values[name] = parseSetting(text, clientSettings[name].latestDefault())
		}
	}
	if !b.IsVersion5() {
		for _, name := range version5Features {
			values[name] = "false"
		}
	}
	if b.Version >= aclRemoved {
		values["aclEnable"] = "false"
	}
	return values
}

// parseSetting follows RocketMQ's MixAll.properties2Object, which trims only strings, and ignores an invalid number.
// The default tells the type. Without one, a value is a flag if it looks like one.
func parseSetting(text, byDefault string) string {
	isFlag := func(s string) bool { return strings.EqualFold(s, "true") || strings.EqualFold(s, "false") }
	if isFlag(cmp.Or(byDefault, text)) {
		return strconv.FormatBool(strings.EqualFold(text, "true"))
	}
	if _, err := strconv.ParseInt(byDefault, 10, 64); err != nil {
		return strings.Join(strings.Fields(text), " ")
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return byDefault
	}
	return strconv.FormatInt(n, 10)
}

// withoutSecret hides the value of an unknown setting, which can be the password of a plugin.
func withoutSecret(value string) string {
	if value == "" || value == "true" || value == "false" {
		return value
	}
	return "(hidden)"
}

func (s clientSetting) latestDefault() string {
	latest, _, _ := strings.Cut(s.defaults, "|")
	return latest
}

func (s clientSetting) isDefault(value string) bool {
	return slices.Contains(strings.Split(s.defaults, "|"), value)
}

func differs(want, have string) bool  { return want != have }
func isTurnedOff(_, have string) bool { return have == "false" }
func isTurnedOn(_, have string) bool  { return have == "true" }

func isLower(want, have string) bool {
	wanted, _ := strconv.ParseInt(want, 10, 64)
	limit, _ := strconv.ParseInt(have, 10, 64)
	return limit < wanted
}

// printDifferences prints a table with one row for each difference.
func (c *Config) printDifferences(template string, found []SettingDifference) {
	rows := make([][]string, len(found))
	for i, d := range found {
		rows[i] = []string{d.Name, d.Address, d.Value, d.Like, cmp.Or(d.breaks, "clients may notice")}
	}
	terminal.PrintColumns(c.Log, []string{"SETTING", "BROKER", "VALUE", "ON " + terminal.Cell(template), "EFFECT"}, rows)
}

func delayLevels(b *provision.Broker) []string {
	return strings.Fields(b.Settings.Get("messageDelayLevel"))
}
