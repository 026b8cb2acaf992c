package settings

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// ErrInvalid is wrapped by every error that Load and Settings.With return.
var ErrInvalid = errors.New("setting refused")

// Settings contains the values of all settings of a server. The zero value contains all defaults, except for file paths
// whose default depends on the machine.
type Settings struct {
	set map[string]string // values that differ from the defaults, including values of unknown keys; never modified
}

// Source contains the values from which Load creates the settings of a starting server.
type Source struct {
	File         map[string]string // content of the property file; nil if there is none
	Lines        map[string]int    // line number of each key in the property file, for messages; may be nil
	ConfigFile   string            // path of the property file; "" if there is none
	Home         string            // home directory of the user, which contains the default paths of the Apache name server
	RocketMQHome string            // value of the environment variable ROCKETMQ_HOME, which is only displayed
}

// Load returns the settings of a starting server, and a warning for each value that Load had to change. The error names
// all unknown settings, and those whose values are invalid or cannot work. Settings of the Apache name server that have
// no effect here are accepted.
//
// Like in the Apache name server, the path of the property file becomes the value of configStorePath, even if the file
// contains another value for it.
func Load(src Source) (Settings, []string, error) {
	base := Settings{set: map[string]string{
		KVConfigPath:    filepath.Join(src.Home, "namesrv", "kvConfig.json"),
		ConfigStorePath: filepath.Join(src.Home, "namesrv", "namesrv.properties"),
		RocketMQHome:    strings.TrimSpace(src.RocketMQHome),
	}}
	if bad := append(unknownNames(src.File, src.Lines), unreadable(src.File, src.Lines)...); len(bad) > 0 {
		return Settings{}, nil, fmt.Errorf("%w: %s", ErrInvalid, strings.Join(bad, "; "))
	}
	file, raised := raiseIdleTimeout(src.File, src.Lines)
	loaded, err := base.with(file, src.Lines)
	if err != nil {
		return Settings{}, raised, err
	}
	if src.ConfigFile != "" {
		loaded.set[ConfigStorePath] = src.ConfigFile
	}
	return loaded, raised, nil
}

// raiseIdleTimeout sets the idle timeout from a property file to the minimum if it is shorter. The Apache name server
// accepts shorter ones, and its users must be able to keep their property file.
func raiseIdleTimeout(file map[string]string, lines map[string]int) (raised map[string]string, warnings []string) {
	seconds, err := strconv.Atoi(file[MaxIdleSeconds])
	if err != nil || seconds <= 0 || seconds >= minIdle {
		return file, nil
	}
	raised = maps.Clone(file)
	raised[MaxIdleSeconds] = strconv.Itoa(minIdle)
	return raised, []string{fmt.Sprintf("%s%s is %d, so it becomes %d: brokers may register only every 60 s and need their connection until then",
		linePrefix(lines, MaxIdleSeconds), MaxIdleSeconds, seconds, minIdle)}
}

// unknownNames returns a message for each name in a property file that is not the name of a setting, neither here nor
// in the Apache name server.
func unknownNames(file map[string]string, lines map[string]int) []string {
	var messages []string
	for _, name := range slices.Sorted(maps.Keys(file)) {
		if _, known := byName[name]; known || slices.Contains(ignored, name) {
			continue
		}
		advice := "remove it"
		if similar := Closest(name, slices.Sorted(maps.Keys(byName))); similar != "" {
			advice = fmt.Sprintf("did you mean %q?", similar)
		}
		messages = append(messages, fmt.Sprintf("%sunknown setting %q: %s", linePrefix(lines, name), name, advice))
	}
	return messages
}

// Unreadable returns a message for each value that has the wrong type, such as a text for a number. Settings.With
// accepts these values, because the Apache name server does.
func Unreadable(values map[string]string) []string { return unreadable(values, nil) }

func unreadable(values map[string]string, lines map[string]int) []string {
	var bad []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if key, known := byName[name]; known {
			if _, _, problem := key.convert(values[name]); problem != "" {
				bad = append(bad, linePrefix(lines, name)+name+": "+problem)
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

// linePrefix returns the beginning of a message about a setting: its line number in the property
// file, if known.
func linePrefix(lines map[string]int, name string) string {
	if line, known := lines[name]; known {
		return fmt.Sprintf("line %d: ", line)
	}
	return ""
}

// With returns a copy of the settings with the given changes. If a new value is not allowed, such as a number outside
// its range, With returns an error that names the setting. A value of the wrong type is not an error, as in the Apache
// name server: a boolean setting then becomes false, and a number keeps its old value.
func (s Settings) With(changes map[string]string) (Settings, error) { return s.with(changes, nil) }

func (s Settings) with(changes map[string]string, lines map[string]int) (Settings, error) {
	var problems []string
	next := Settings{set: maps.Clone(s.set)}
	if next.set == nil {
		next.set = make(map[string]string, len(changes))
	}
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		key, known := byName[name]
		if !known { // only the Apache name server uses this setting; Load refuses all other unknown names
			next.set[name] = changes[name]
			continue
		}
		value, ok, _ := key.convert(changes[name])
		if !ok {
			continue
		}
		next.set[name] = value
		if problem := key.check(value); problem != "" {
			problems = append(problems, linePrefix(lines, name)+name+" "+problem)
		}
	}
	problems = append(problems, next.contradictions()...)
	if len(problems) > 0 {
		return s, fmt.Errorf("%w: %s", ErrInvalid, strings.Join(problems, "; "))
	}
	return next, nil
}

// contradictions returns a message for each pair of settings whose values cannot work together.
func (s Settings) contradictions() []string {
	low, high := s.Int(LowWaterMark), s.Int(HighWaterMark)
	if high > 0 && low > high {
		return []string{fmt.Sprintf("%s=%d is above %s=%d", LowWaterMark, low, HighWaterMark, high)}
	}
	return nil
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

// SameEverywhere returns settings that are not replicated, but should have the same values at all peers. Otherwise,
// clients would get different behavior from different peers.
func (s Settings) SameEverywhere() map[string]string {
	same := make(map[string]string)
	for _, name := range []string{ReadConsistency, OnNoLeader, RaftProfile, TLSServerMode, TLSServerClientAuth, NeedWaitForService,
		WaitSecondsForService, MaxIdleSeconds, ScanInterval, ShutdownGracefully} {
		same[name], _ = s.Value(name)
	}
	return same
}

// WithoutEffect returns the sorted names of those settings that were given a value, but have no effect here. This
// server only accepts them because the property file of an Apache name server can contain them.
func (s Settings) WithoutEffect() []string {
	return slices.Sorted(func(yield func(string) bool) {
		for name := range s.set {
			if slices.Contains(ignored, name) && !yield(name) {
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
	listed := []string{ConfigBlackList, ConfigStorePath, KVConfigPath, RocketMQHome}
	extra, _ := s.Value(ConfigBlackList)
	for name := range strings.SplitSeq(extra, ";") {
		listed = append(listed, strings.TrimSpace(name))
	}
	var forbidden []string
	for _, name := range names {
		if byName[name].Own || slices.Contains(listed, name) {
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
		if key.Own && value == "" || key.Secret {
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
