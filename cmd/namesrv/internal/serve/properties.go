package serve

import (
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/internal/access"
	"namesrv/internal/settings"
	"namesrv/internal/util/input"
)

// flagProperty is the flag -D NAME=VALUE. Users of the Apache name server set its TLS settings in
// this way, as JVM system properties.
const flagProperty = "D"

// repeatedFlag is the value of a flag that may be given several times. cli.StringSlice is not
// used because it splits values at commas, which paths and passwords can contain.
type repeatedFlag []string

// Set implements flag.Value.
func (r *repeatedFlag) Set(value string) error {
	*r = append(*r, value)
	return nil
}

// String implements flag.Value. It always returns "", because the help text would show any other result as the default
// value of the flag.
func (r *repeatedFlag) String() string { return "" }

func propertyFlag() cli.Flag {
	return &cli.GenericFlag{Name: flagProperty, Value: new(repeatedFlag), Category: sectionSecurity,
		Usage: "`KEY=VALUE` of an Apache TLS setting for the client port, as in -D tls.server.mode=enforcing; may be repeated"}
}

// addProperties applies the settings of the flag -D, which take precedence over the property file.
func (l *loader) addProperties() error {
	given, ok := l.c.Generic(flagProperty).(*repeatedFlag)
	if !ok {
		return nil
	}
	changes := make(map[string]string)
	for _, property := range *given {
		name, value, found := strings.Cut(property, "=")
		if !found {
			return fmt.Errorf("-D %q: use KEY=VALUE", property)
		}
		name = input.Trim(name)
		if _, known := settings.Lookup(name); !known || !strings.HasPrefix(name, "tls.") {
			return fmt.Errorf("-D %q is not a TLS setting", name)
		}
		if changes[name] = value; settings.IsPath(name) {
			changes[name] = input.ExpandHome(value)
		}
	}
	changed, err := l.cfg.Settings.With(changes)
	l.cfg.Settings = changed
	return err
}

// overridingFlags returns the flags that have priority over saved settings, by the name of the setting.
func (l *loader) overridingFlags() map[string]string {
	flags := make(map[string]string)
	if _, given := l.listeners()[access.DefaultListener]; given {
		flags[settings.BindAddress], flags[settings.ListenPort] = "--"+flagListen, "--"+flagListen
	}
	if given, ok := l.c.Generic(flagProperty).(*repeatedFlag); ok {
		for _, property := range *given {
			name, _, _ := strings.Cut(property, "=")
			name = input.Trim(name)
			flags[name] = "-D " + name
		}
	}
	return flags
}
