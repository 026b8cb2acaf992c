package server

import (
	"context"
	"fmt"
	"maps"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/access"
	"namesrv/internal/util/input"
	"namesrv/internal/util/loglimit"
	"namesrv/internal/util/reload"
	"namesrv/server/config"
)

const (
	maxKeysFile  = 1 << 20
	keysInterval = time.Second // time between two reads of the file
)

// ReadKeys reads the file of --access-keys-file.
func ReadKeys(path string) (access.Keys, error) {
	text, err := input.ReadText(path, maxKeysFile)
	if err != nil {
		return nil, fmt.Errorf("--access-keys-file: %w", err)
	}
	keys, err := access.ParseKeys(text)
	if err != nil {
		return nil, fmt.Errorf("--access-keys-file %s: %w", path, err)
	}
	return keys, nil
}

// accessKeysFile contains the keys of this peer, and follows changes of their file.
type accessKeysFile struct {
	path     string // "" if the peer has no keys
	needed   string // name of a key that the file must have; "" if there is none
	log      hclog.Logger
	warnings loglimit.Limit

	reading reload.Runner
	keys    atomic.Pointer[access.Keys]
}

func openKeysFile(cfg *config.Config) (f *accessKeysFile, err error) {
	var keys access.Keys
	f = &accessKeysFile{path: cfg.AccessKeysFile, needed: cfg.BrokerAccessKey, log: cfg.Logger.Named("access")}
	if f.path != "" {
		keys, err = f.load()
	}
	f.keys.Store(&keys)
	return f, err
}

// load reads the file. Its error does not repeat the value of --broker-access-key, which could be a secret by mistake.
func (f *accessKeysFile) load() (access.Keys, error) {
	keys, err := ReadKeys(f.path)
	if _, found := keys[f.needed]; err == nil && f.needed != "" && !found {
		return nil, fmt.Errorf("--broker-access-key does not match any key in --access-keys-file %s (keys: %q): "+
			"use one of these, or add the key by running: namesrv access key", f.path, keys.Names())
	}
	return keys, err
}

func (f *accessKeysFile) get() access.Keys { return *f.keys.Load() }

// reload reads the file again. If that fails or hangs, the old keys stay, so that a slip in an editor locks out no broker.
func (f *accessKeysFile) reload() {
	if f.path != "" {
		f.reading.Do(f.read)
	}
}

func (f *accessKeysFile) read() {
	keys, err := f.load()
	switch {
	case err != nil && f.warnings.Allow(""):
		f.log.Warn("the keys stay as they were", "error", err)
	case err == nil && !maps.Equal(keys, f.get()):
		f.keys.Store(&keys)
		f.log.Info("the keys have changed", "names", keys.Names())
	}
}

// follow reloads the file until ctx ends.
func (f *accessKeysFile) follow(ctx context.Context) {
	tick := time.NewTicker(keysInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			f.reload()
		}
	}
}
