package nameserver

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"namesrv/admin/api"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/settings"
)

// Settings returns the settings that this peer uses, sorted by name, without secrets.
func (h *settingHandlers) Settings(ctx context.Context) ([]api.Setting, error) {
	v, err := h.Read(ctx, store.Routes)
	if err != nil {
		return nil, err
	}
	all := withOptions(h.dynamic.get(), v.Settings()).Shown()
	list := make([]api.Setting, 0, len(all))
	for _, name := range slices.Sorted(maps.Keys(all)) {
		list = append(list, h.settingOf(name, all[name]))
	}
	return list, nil
}

// settingOf returns the setting with the given name. The second argument is the value that the setting will have after
// the next start.
func (h *settingHandlers) settingOf(name, saved string) api.Setting {
	key, _ := settings.Lookup(name)
	one := api.Setting{Name: name, Value: saved, Next: saved, Shared: key.Cluster, NoEffect: key.NoEffect}
	first, known := h.atStart.Value(name)
	if known && !key.Cluster && !key.IsDynamic && !key.NoEffect {
		one.Value = first
	}
	if name == settings.LogLevel { // it is not saved
		one.Next = first
	}
	return one
}

// SetSettings changes settings like UpdateConfig, but is stricter. It returns ErrRefused, and changes nothing, for
// unknown settings, for values that cannot be parsed, and for settings that are fixed while the server runs.
func (h *settingHandlers) SetSettings(ctx context.Context, changes map[string]string) error {
	current := h.dynamic.get()
	changes = maps.Clone(changes)
	names := slices.Sorted(maps.Keys(changes))
	for _, name := range names {
		if _, known := settings.Lookup(name); !known {
			return fmt.Errorf("%w: there is no setting %s: see namesrv config get", store.ErrRefused, name)
		}
		changes[name] = settings.Typed(name, changes[name])
	}
	if fixed := current.Fixed(names); len(fixed) > 0 {
		return fmt.Errorf("%w: %s cannot be changed while the server runs: "+
			"change the flag or the configuration file (-c) and restart", store.ErrRefused, strings.Join(fixed, ", "))
	}
	if level, isSet := changes[settings.LogLevel]; isSet {
		if changes[settings.LogLevel] = strings.ToLower(level); !slices.Contains(settings.LogLevels(), changes[settings.LogLevel]) {
			return fmt.Errorf("%w: %s: %q is not one of %s", store.ErrRefused, settings.LogLevel, level,
				strings.Join(settings.LogLevels(), ", "))
		}
	}
	if bad := settings.Unreadable(changes); len(bad) > 0 {
		return fmt.Errorf("%w: %s", store.ErrRefused, strings.Join(bad, "; "))
	}
	if _, err := current.With(changes); err != nil {
		return store.Refused(err)
	}
	return h.UpdateConfig(ctx, changes)
}
