package cliutil

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/internal/settings"
)

// commandHabits lists, for our commands, what users of etcd and Consul type instead.
var commandHabits = map[string][]string{
	"server":           {"agent", "start", "run"},
	"cluster members":  {"member", "members", "peers", "operator raft", "cluster list", "cluster peers", "cluster nodes"},
	"cluster join":     {"join", "member add", "member update", "cluster add"},
	"cluster remove":   {"leave", "force-leave", "member remove", "operator raft remove-peer", "cluster leave"},
	"cluster promote":  {"member promote"},
	"cluster transfer": {"move-leader", "operator raft transfer-leader"},
	"cluster health":   {"endpoint health"},
	"cluster status":   {"info", "endpoint", "cluster info"},
	"cluster secret":   {"keygen"},
	"kv get":           {"get"},
	"kv put":           {"put", "kv set"},
	"kv delete":        {"del", "kv rm"},
	"events --follow":  {"watch", "monitor"},
	"server --check":   {"validate"},
}

// flagHabits does the same for flags.
var flagHabits = map[string]string{
	"name": "node-id", "node": "node-id", "bind": "listen", "port": "listen", "client": "listen",
	"initial-cluster": "join", "retry-join": "join", "peers": "join",
	"listen-peer-urls": "peer-listen", "initial-advertise-peer-urls": "peer-advertise",
	"listen-client-urls": "listen", "advertise-client-urls": "advertise",
	"endpoints": FlagAdmin, "http-addr": FlagAdmin, "write-out": FlagOutput, "format": FlagOutput,
}

// UnknownCommand returns the error for a command line with an unknown command, with a suggestion if there is one. The
// words begin after the name of the program. The one at the given position is not among the commands.
func UnknownCommand(c *cli.Context, words []string, at int, commands []*cli.Command) error {
	hint, longest := SimilarTo(words[at], commands), at
	for ours, habits := range commandHabits {
		for _, habit := range habits {
			if typed := strings.Fields(habit); len(typed) > longest && slices.Equal(typed, words[:min(len(typed), len(words))]) {
				hint, longest = DidYouMean("namesrv "+ours), len(typed)
			}
		}
	}
	return Usagef(c, "unknown command %q%s", words[at], hint)
}

// similarFlag returns a hint with the flag of a command that the user probably meant, or "".
func similarFlag(command *cli.Command, typed string) string {
	var names []string
	for _, flag := range command.VisibleFlags() {
		names = append(names, flag.Names()[0])
	}
	beginsSo := func(name string) bool { return len(typed) > 2 && strings.HasPrefix(name, typed) }
	meant := settings.Closest(typed, names)
	if slices.Contains(names, flagHabits[typed]) {
		meant = flagHabits[typed]
	} else if at := slices.IndexFunc(names, beginsSo); meant == "" && at >= 0 {
		meant = names[at]
	}
	if meant == "" {
		return ""
	}
	return DidYouMean("--" + meant)
}
