package settings

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"namesrv/internal/util/input"
)

// ErrInvalid is wrapped by every error that Settings.With returns.
var ErrInvalid = errors.New("setting refused")

// Settings contains the values of all settings of a server. The zero value contains all defaults, except for file paths
// whose default depends on the machine.
type Settings struct {
	set map[string]string // values that were given; never modified
}

// Unreadable returns a message for each value that has the wrong type, such as a text for a number. Settings.With
// accepts these values, because the Apache name server does.
func Unreadable(values map[string]string) (bad []string) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if key, known := byName[name]; known && !key.NoEffect {
			if _, _, problem := key.convert(values[name]); problem != "" {
				bad = append(bad, name+": "+problem)
			}
		}
	}
	return bad
}

// Accepted returns the changes that Settings.With would apply, with converted values. It leaves out unknown settings
// and invalid numbers. The caller can save the result in the property file.
func Accepted(changes map[string]string) map[string]string {
	accepted := make(map[string]string, len(changes))
	for name, given := range changes {
		if key, known := byName[name]; known {
			if value, ok, _ := key.convert(given); ok {
				accepted[name] = value
			}
		}
	}
	return accepted
}

// With returns a copy of the settings with the given changes. If a new value is not allowed, such as a number outside
// its range, With returns an error that names the setting. As in the Apache name server, unknown names are ignored, and a
// value of the wrong type is not an error: a boolean setting then becomes false, and a number keeps its old value.
func (s Settings) With(changes map[string]string) (Settings, error) {
	var problems []string
	next, accepted := Settings{set: make(map[string]string)}, Accepted(changes)
	maps.Copy(next.set, s.set)
	for _, name := range slices.Sorted(maps.Keys(accepted)) {
		next.set[name] = accepted[name]
		if problem := byName[name].check(accepted[name]); problem != "" {
			problems = append(problems, name+" "+problem)
		}
	}
	if len(problems) > 0 {
		return s, fmt.Errorf("%w: %s", ErrInvalid, strings.Join(problems, "; "))
	}
	return next, nil
}

// Value returns the value of a setting, or its default if it was not set. The second result is false if neither exists.
func (s Settings) Value(name string) (string, bool) {
	if value, ok := s.set[name]; ok {
		return value, true
	}
	key, known := byName[name]
	return key.Default, known
}

// ClusterOptions returns those replicated settings that were given a value. A new cluster begins with these values.
// Therefore, they must be the same at all peers that form it.
func (s Settings) ClusterOptions() map[string]string {
	options := make(map[string]string)
	for _, key := range table {
		if value, given := s.set[key.Name]; given && key.Cluster {
			options[key.Name] = value
		}
	}
	return options
}

// WithoutEffect returns the sorted names of those settings that were given a value, but have no effect here. This
// server only accepts them because the property file of an Apache name server can contain them.
func (s Settings) WithoutEffect() []string {
	return slices.Sorted(func(yield func(string) bool) {
		for name := range s.set {
			if byName[name].NoEffect && name != RocketMQHome && !yield(name) {
				return
			}
		}
	})
}

// Split divides changed settings into replicated ones, and those that each peer has for itself. Unknown settings belong
// to the second group.
func Split(changes map[string]string) (cluster, own map[string]string) {
	cluster, own = make(map[string]string), make(map[string]string)
	for name, value := range changes {
		if byName[name].Cluster {
			cluster[name] = value
			continue
		}
		own[name] = value
	}
	return cluster, own
}

// Forbidden returns those of the given settings that requests on the client port must not change, sorted by name.
// Anyone can connect to this port. The result contains the settings on the black lists of the Apache name server (a
// built-in one and configBlackList), and most settings that only this name server has.
func (s Settings) Forbidden(names []string) []string {
	return s.listedOr(names, func(k Key) bool { return k.Own })
}

// Fixed is like Forbidden for "namesrv config set", which may also change logLevel.
func (s Settings) Fixed(names []string) []string {
	return s.listedOr(names, func(k Key) bool { return k.Own && !k.IsDynamic })
}

// listedOr returns the sorted names of those settings that are on a black list, or for which isForbidden returns true.
func (s Settings) listedOr(names []string, isForbidden func(Key) bool) []string {
	listed := []string{ConfigBlackList, ConfigStorePath, KVConfigPath, RocketMQHome}
	extra, _ := s.Value(ConfigBlackList)
	listed = append(listed, input.List(extra)...)
	var forbidden []string
	for _, name := range names {
		if isForbidden(byName[name]) || slices.Contains(listed, name) {
			forbidden = append(forbidden, name)
		}
	}
	slices.Sort(forbidden)
	return forbidden
}

// Shown returns all settings that may be displayed. Passwords are always left out. The flags of "namesrv server" and
// the TLS settings are left out if their value is empty. Settings that only the Apache name server uses are included if
// somebody has set them. The caller may modify the map.
func (s Settings) Shown() map[string]string {
	shown := maps.Clone(s.set)
	if shown == nil {
		shown = make(map[string]string)
	}
	for _, key := range table {
		value, _ := s.Value(key.Name)
		if (key.Own || key.Foreign) && value == "" || key.Secret {
			delete(shown, key.Name)
			continue
		}
		shown[key.Name] = value
	}
	return shown
}

// Render returns the body of a response to the request GET_NAMESRV_CONFIG. Like in the Apache name server, it is a
// sorted list of key=value lines with the settings that the method Shown returns. Settings that the Apache name server
// does not have are left out if they have their default value.
//
// Render escapes only line breaks, since they would look like additional settings. Therefore the
// result is not a valid property file. Use properties.Format to write one.
func (s Settings) Render() []byte {
	shown := s.Shown()
	maps.DeleteFunc(shown, func(name, value string) bool {
		isDefault := value == byName[name].Default || name == MaxTableBytes && value == formerTableBytes
		return byName[name].Extra && name != EnableController && isDefault
	})
	breaks := strings.NewReplacer("\n", `\n`, "\r", `\r`)
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(shown)) {
		text = append(text, breaks.Replace(name)...)
		text = append(text, '=')
		text = append(text, breaks.Replace(shown[name])...)
		text = append(text, '\n')
	}
	return text
}
