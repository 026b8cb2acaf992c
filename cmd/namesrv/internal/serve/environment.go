package serve

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/internal/settings"
)

const variablePrefix = "NAMESRV_"

// otherVariables are environment variables that begin with NAMESRV_, but do not configure the server. Brokers and
// clients read NAMESRV_ADDR, and the script scripts/cluster reads the others.
var otherVariables = []string{"NAMESRV_ADDR", "NAMESRV_CLUSTER_DIR", "NAMESRV_CLIENT_PORTS", "NAMESRV_PEER_PORTS", "NAMESRV_ADMIN_PORTS"}

// serviceVariable matches the variables that Kubernetes sets in each pod for a service whose name begins with "namesrv".
var serviceVariable = regexp.MustCompile(`^NAMESRV_(\w+_)?(SERVICE_HOST|SERVICE_PORT(_\w+)?|PORT_\d+_(TCP|UDP|SCTP)(_\w+)?)=|^NAMESRV_(\w+_)?PORT=\w+://`)

// unknownVariables returns an error for each environment variable that looks like a setting of the server but is none.
// Its name is probably mistyped. Without an error, the server would ignore the variable.
func unknownVariables(environ []string, commands []*cli.Command) []error {
	known := variablesOf(commands)
	var errs []error
	for _, entry := range slices.Sorted(slices.Values(environ)) {
		name, _, _ := strings.Cut(entry, "=")
		if !strings.HasPrefix(name, variablePrefix) || known[name] || slices.Contains(otherVariables, name) || serviceVariable.MatchString(entry) {
			continue
		}
		advice := "remove it"
		if similar := settings.Closest(name, slices.Sorted(maps.Keys(known))); similar != "" {
			advice = "did you mean " + similar + "?"
		}
		errs = append(errs, fmt.Errorf("unknown variable %s: %s", name, advice))
	}
	return errs
}

// variablesOf returns the environment variables of all flags of the given commands.
func variablesOf(commands []*cli.Command) map[string]bool {
	names := make(map[string]bool)
	for _, command := range commands {
		maps.Copy(names, variablesOf(command.Subcommands))
		for _, flag := range command.Flags {
			if documented, ok := flag.(cli.DocGenerationFlag); ok {
				for _, name := range documented.GetEnvVars() {
					names[name] = true
				}
			}
		}
	}
	return names
}
