package nameserver

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"namesrv/internal/settings"
)

var errBusySettings = errors.New("another change of settings is not yet saved, and nothing was changed: try again")

// SaveSettings saves changes of a peer's own settings for its next start. It returns a function that reverts the save.
// After an error, nothing is saved.
type SaveSettings func(changes map[string]string) (undo func() error, err error)

// dynamicSettings holds the settings that this peer uses at the moment. The settings of the whole cluster are in the
// replicated tables instead, see withOptions. Reading never blocks, even while a change waits for the disk or the
// cluster.
type dynamicSettings struct {
	save     SaveSettings  // saves changes of settings for the next start; may be nil
	changing chan struct{} // holds an element while settings are being changed, so that only one change runs at a time
	current  atomic.Pointer[settings.Settings]
}

func newDynamicSettings(first settings.Settings, save SaveSettings) *dynamicSettings {
	l := &dynamicSettings{save: save, changing: make(chan struct{}, 1)}
	l.current.Store(&first)
	return l
}

func (d *dynamicSettings) get() settings.Settings { return *d.current.Load() }

// applyChanges applies all changes or, after an error, none. It first saves this peer's own settings to the disk, since
// that can be reverted. Then it calls the given function, which replicates the settings of the whole cluster and cannot
// be reverted. If another change is under way, it returns an error immediately, because waiting changes would occupy
// the workers that other requests need.
func (d *dynamicSettings) applyChanges(changes map[string]string, share func() error) error {
	select {
	case d.changing <- struct{}{}:
		defer func() { <-d.changing }()
	default:
		return errBusySettings
	}
	next, err := d.get().With(changes)
	if err != nil {
		return err
	}
	_, own := settings.Split(settings.Accepted(changes))
	delete(own, settings.LogLevel) // it is changed for a while, and often at a peer whose file is read-only
	undo, err := d.saveOwn(own)
	if err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	if err := share(); err != nil {
		return revert(err, own, undo)
	}
	d.current.Store(&next)
	return nil
}

// saveOwn saves changes of this peer's own settings for its next start. It does nothing if there are no changes, or no
// function to save them.
func (d *dynamicSettings) saveOwn(own map[string]string) (undo func() error, err error) {
	if len(own) == 0 || d.save == nil {
		return func() error { return nil }, nil
	}
	return d.save(own)
}

// revert undoes changes of this peer's own settings, because the same request could not change the settings of the
// whole cluster. The returned error contains err and the names of this peer's settings.
func revert(err error, own map[string]string, undo func() error) error {
	if len(own) == 0 {
		return err
	}
	names := strings.Join(slices.Sorted(maps.Keys(own)), ", ")
	if uerr := undo(); uerr != nil {
		// Do not wrap err: callers could conclude from its type that nothing has changed, but the settings file still
		// contains the new values.
		return fmt.Errorf("%v; %s did not change, but will at the next start of this peer, since the file could not be put back: %w", err, names, uerr)
	}
	return fmt.Errorf("%w; %s did not change", err, names)
}
