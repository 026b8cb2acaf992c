package serve

import (
	"fmt"
	"slices"

	"namesrv/server/config"
)

// chooseStorage decides whether the server may run from a temporary directory.
func (l *loader) chooseStorage() {
	isDefault := slices.Contains(l.cfg.NotGiven, config.FlagDataDir)
	switch {
	case l.c.Bool(flagDev):
		l.cfg.Storage, l.cfg.DataDir = config.Temporary, ""
		l.checkDev()
	case l.cfg.BootstrapExpect == config.Standalone && (isDefault || l.c.Bool(flagDropIn)):
		l.cfg.Storage = config.PersistentIfPossible
	}
}

// checkDev refuses settings that contradict --dev.
func (l *loader) checkDev() {
	for _, flag := range []string{"data-dir", "bootstrap-expect", "join"} {
		if !slices.Contains(l.cfg.NotGiven, "--"+flag) {
			l.errs = append(l.errs, fmt.Errorf("--dev runs a single server with temporary data: remove --%s%s", flag, l.origins[flag]))
		}
	}
	for _, listener := range l.cfg.Listeners() {
		if !l.cfg.Resolved(listener.Addr).Loopback() {
			l.errs = append(l.errs, fmt.Errorf("--dev listens only on loopback: use 127.0.0.1 in %s %s", listener.Flag, listener.Addr))
		}
	}
}
