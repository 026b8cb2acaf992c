//go:build system || long

package operations

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// terminals defines shell functions for the commands that a user leaves running in another terminal. "set -m" gives each
// its own process group, so that press_ctrl_c reaches the program and the "go run" that has started it.
const terminals = `
set -m
groups=()
in_terminal() {
  bash -c "$1" >"$HOME/terminal${#groups[@]}.log" 2>&1 &
  local log="$HOME/terminal${#groups[@]}.log"
  groups=($! "${groups[@]}")
  until grep "$2" "$log"; do kill -0 $! || { cat "$log"; exit 1; }; sleep 0.1; done
}
press_ctrl_c() {
  for group in "${groups[@]}"; do kill -INT -- -$group && wait $group || true; done
  groups=()
}
trap 'press_ctrl_c; scripts/cluster down' EXIT
`

// compileTime is the time limit for commands that compile the program.
const compileTime = 10 * time.Minute

// TestReadme promises that a user can run all commands in README.md, one after the other, and receives the message.
// The trial broker can also delete the topic. It runs alone, because mqadmin gives up on a message after 3 s, and a JVM
// that has just started needs longer than that on a busy machine.
func TestReadme(t *testing.T) {
	root, err := filepath.Abs(filepath.Join("..", "..", ".."))
	if err != nil {
		t.Fatal(err)
	}
	jars, err := rocketmq.Artifacts(t.Context(), rocketmq.Default) // the simulated host cannot download anything
	if err != nil {
		t.Fatal(err)
	}
	script := terminals
	for _, found := range harness.PageBlocks(t, "../README.md", "sh") {
		switch block := found.Text; {
		case block == "scripts/test\n": // skip this command, because scripts/test runs this test
		case strings.HasPrefix(block, "go run"):
			script += "in_terminal '" + block + "' 'boot success'\n"
		case strings.HasPrefix(block, "scripts/mqbroker"):
			script += "in_terminal '" + block + "' 'broker-a is ready'\n"
		case strings.HasPrefix(block, "scripts/cluster up"):
			script += "scripts/mqadmin deleteTopic -n 127.0.0.1:9876 -c DefaultCluster -t orders\n"
			script += "! scripts/cluster up\npress_ctrl_c\n" + block // the cluster needs the ports of the single server
		default:
			script += block
		}
	}
	host := harness.StartHosts(t, "machine")["machine"]
	commands := host.Start(t, root, script, "NAMESRV_CLUSTER_DIR="+t.TempDir(), rocketmq.CacheEnv+"="+filepath.Dir(jars),
		"GOCACHE="+goEnv(t, "GOCACHE"), "GOMODCACHE="+goEnv(t, "GOMODCACHE"))
	code, err := commands.ExitCode(harness.Context(t, compileTime))
	if err != nil || code != 0 {
		t.Fatal(errors.Join(err, errors.New("a command of README.md failed")))
	}
	harness.CheckWords(t, commands.Stdout(), "SEND_OK", "BODY: hello", "can use orders", "at 127.0.0.1:", "127.0.0.1:9876;127.0.0.1:9886;127.0.0.1:9896", "leader")
	harness.CheckWords(t, commands.Stdout(), "delete topic [orders] from NameServer success")
	harness.CheckOutput(t, "../README.md", "Serving", commands.Stdout())
	harness.CheckWords(t, commands.Stderr(), "port 9876 is in use, so nothing was started")
}

func goEnv(t *testing.T, name string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "env", name).Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}
