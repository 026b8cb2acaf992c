package serve

import (
	"maps"
	"slices"
	"testing"

	"namesrv/internal/settings"
)

// TestEachFlagIsClassified promises that no flag escapes the comparison between peers by not being a setting.
func TestEachFlagIsClassified(t *testing.T) {
	// These flags only say where the settings come from, or how the process runs.
	classified := []string{flagConfigFile, flagProperty, flagCheck, flagPrintConfig, flagNamesrvAddr, flagDev, flagDropIn,
		flagDefaultDir}
	for _, s := range serverSettings() {
		if _, isKnown := settings.Lookup(s.setting); isKnown {
			classified = append(classified, s.flag)
		}
	}
	for _, flag := range serverFlags() {
		if name := flag.Names()[0]; !slices.Contains(classified, name) {
			t.Errorf("--%s is not in package settings, which decides whether peers compare it", name)
		}
	}
}

func TestFlagsReachTheComparison(t *testing.T) {
	usual := mustConfig(t).Settings.Compared()
	for flag, differs := range map[string]bool{
		"--access-ignore-policy": true, "--peer-network-trusted": true, "--changes-from=10.0.0.0/8": true,
		"--access-ignore-policy=false": false, "--max-connections=7": false, "--node-id=other": false,
	} {
		if got := mustConfig(t, flag).Settings.Compared(); maps.Equal(got, usual) == differs {
			t.Errorf("%s: %v, want a difference: %t", flag, got, differs)
		}
	}
}
