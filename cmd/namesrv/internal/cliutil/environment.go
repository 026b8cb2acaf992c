package cliutil

import (
	"os"
	"strings"

	"namesrv/internal/util/input"

	"github.com/urfave/cli/v2"
)

// VariablePrefix is the beginning of all environment variables of the program.
const VariablePrefix = "NAMESRV_"

// TrimEnvironment removes the spaces around the values of the program's variables, such as the carriage return from a
// file with Windows line ends. The cli library reads the variables itself.
func TrimEnvironment() {
	for _, entry := range os.Environ() {
		if name, value, _ := strings.Cut(entry, "="); strings.HasPrefix(name, VariablePrefix) && input.Trim(value) != value {
			_ = os.Setenv(name, input.Trim(value)) // fails only for names that the environment cannot contain
		}
	}
}

// WithEnvironment adds an environment variable to each flag, for example NAMESRV_PEER_LISTEN to
// --peer-listen.
func WithEnvironment(flags []cli.Flag) []cli.Flag {
	for _, flag := range flags {
		switch f := flag.(type) {
		case *cli.StringFlag:
			f.EnvVars = append([]string{Variable(f.Name)}, f.EnvVars...)
		case *cli.StringSliceFlag:
			f.EnvVars = append([]string{Variable(f.Name)}, f.EnvVars...)
		case *cli.BoolFlag:
			f.EnvVars = append([]string{Variable(f.Name)}, f.EnvVars...)
		case *cli.GenericFlag:
			f.EnvVars = append([]string{Variable(f.Name)}, f.EnvVars...)
		}
	}
	return flags
}

// Variable returns the name of the environment variable for a flag, for example NAMESRV_PEER_LISTEN for peer-listen.
// A flag in camel case, such as configFile, becomes NAMESRV_CONFIG_FILE.
func Variable(flag string) string {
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
	return VariablePrefix + strings.ToUpper(name.String())
}
