package harness

import (
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// TooSlow is a text that mqadmin prints if a server or broker did not answer in time, for example because the machine
// was busy.
const TooSlow = "RemotingTimeoutException"

// MQAdmin runs one command of mqadmin, like [MQAdmins], and returns its output.
func MQAdmin(t *testing.T, v rocketmq.Version, args ...string) string {
	t.Helper()
	return MQAdmins(t, v, args)[0]
}

// MQAdmins runs commands of mqadmin one after the other and returns their outputs. If one of them fails because of a
// timeout, MQAdmins runs all of them once more.
func MQAdmins(t *testing.T, v rocketmq.Version, commands ...[]string) []string {
	t.Helper()
	out := runMQAdmin(t, v, commands)
	if slices.ContainsFunc(out, func(s string) bool { return strings.Contains(s, TooSlow) }) {
		out = runMQAdmin(t, v, commands)
	}
	return out
}

// runMQAdmin runs commands of mqadmin. For the default version, one JVM runs all commands, because starting a JVM
// takes longer than a command. For other versions, each command starts its own JVM.
func runMQAdmin(t *testing.T, v rocketmq.Version, commands [][]string) (outs []string) {
	t.Helper()
	ctx := Context(t, time.Duration(3+len(commands))*time.Minute) // on a busy machine, the JVM alone can need minutes to start
	if v == rocketmq.Default {
		var batch []rocketmq.AdminCommand
		for _, args := range commands {
			batch = append(batch, rocketmq.AdminCommand{Args: args, Limit: 2 * time.Minute})
		}
		outs, err := rocketmq.MQAdminBatch(ctx, batch)
		if err != nil {
			t.Fatalf("%v\n%s", err, outs)
		}
		return outs
	}
	for _, args := range commands {
		out, err := rocketmq.MQAdmin(ctx, v, args...)
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		outs = append(outs, out)
	}
	return outs
}
