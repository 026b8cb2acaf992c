package kit

import (
	"strings"

	"github.com/urfave/cli/v2"
)

// WithEnvironment adds an environment variable to each flag, for example NAMESRV_PEER_LISTEN to
// --peer-listen.
func WithEnvironment(flags []cli.Flag) []cli.Flag {
	for _, flag := range flags {
		switch f := flag.(type) {
		case *cli.StringFlag:
			f.EnvVars = append([]string{envVariable(f.Name)}, f.EnvVars...)
		case *cli.StringSliceFlag:
			f.EnvVars = append([]string{envVariable(f.Name)}, f.EnvVars...)
		case *cli.BoolFlag:
			f.EnvVars = append([]string{envVariable(f.Name)}, f.EnvVars...)
		case *cli.DurationFlag:
			f.EnvVars = append([]string{envVariable(f.Name)}, f.EnvVars...)
		}
	}
	return flags
}

// envVariable returns the name of the environment variable for a flag, for example NAMESRV_PEER_LISTEN for peer-listen.
// A flag in camel case, such as configFile, becomes NAMESRV_CONFIG_FILE.
func envVariable(flag string) string {
	var name strings.Builder
	for _, r := range flag {
		switch {
		case r == '-':
			name.WriteByte('_')
			continue
		case r >= 'A' && r <= 'Z':
			name.WriteByte('_')
		}
		name.WriteRune(r)
	}
	return "NAMESRV_" + strings.ToUpper(name.String())
}
