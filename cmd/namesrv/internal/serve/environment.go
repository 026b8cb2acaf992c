package serve

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/settings"
)

// otherVariables are environment variables that begin with NAMESRV_, but do not configure the server. Brokers and
// clients read NAMESRV_ADDR, and the script scripts/cluster reads the others.
var otherVariables = []string{"NAMESRV_ADDR", "NAMESRV_CLUSTER_DIR", "NAMESRV_CLIENT_PORTS", "NAMESRV_PEER_PORTS", "NAMESRV_ADMIN_PORTS"}

// serviceVariable matches the variables that Kubernetes sets in each pod for a service whose name begins with "namesrv".
var serviceVariable = regexp.MustCompile(`^NAMESRV_(\w+_)?(SERVICE_HOST|SERVICE_PORT(_\w+)?|PORT_\d+_(TCP|UDP|SCTP)(_\w+)?)=|^NAMESRV_(\w+_)?PORT=\w+://`)

// unknownVariables returns a problem for each environment variable that looks like a setting of the server but is none.
func unknownVariables(environ []string, commands []*cli.Command) (problems []settings.Problem) {
	known := variablesOf(commands)
	for _, entry := range slices.Sorted(slices.Values(environ)) {
		name, _, _ := strings.Cut(entry, "=")
		if strings.HasPrefix(name, cliutil.VariablePrefix) && !known[name] && !slices.Contains(otherVariables, name) && !serviceVariable.MatchString(entry) {
			severity, advice := judgeVariable(strings.TrimPrefix(name, cliutil.VariablePrefix), known)
			problems = append(problems, settings.Problem{Severity: severity, Text: fmt.Sprintf("unknown variable %s: %s", name, advice)})
		}
	}
	return problems
}

// judgeVariable says what the author of an unknown variable may have meant. The name has no prefix.
func judgeVariable(name string, known map[string]bool) (_ settings.Severity, advice string) {
	setting, severity := settings.Meant(name)
	for _, s := range serverSettings() {
		if s.setting == setting {
			return severity, "did you mean " + cliutil.Variable(s.flag) + "?"
		}
	}
	for _, variable := range slices.Sorted(maps.Keys(known)) {
		if settings.IsTypoOf(name, strings.TrimPrefix(variable, cliutil.VariablePrefix)) {
			return settings.FailsCheck, "did you mean " + variable + "?"
		}
	}
	if setting == "" {
		return settings.Notice, "it is ignored"
	}
	if severity != settings.Fatal { // start scripts have variables such as NAMESRV_LISTEN_PORT for their own use
		severity = settings.Notice
	}
	return severity, "set " + setting + " in the configuration file (-c) instead"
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
